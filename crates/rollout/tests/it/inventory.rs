//! Cascading deletions and the stored form. The simulation covers ordering.

use rollout::deploy::Inventory;
use serde_json::{Value, json};

use crate::common::{graph, imported, node, node_with};

fn inventory() -> Inventory {
    let spec = json!({"group": "a.io", "names": {"kind": "Database"}});
    Inventory::default().merge(&graph([
        node_with("v1 Namespace shop", &[], true, &Value::Null),
        node_with(
            "apiextensions.k8s.io/v1 CustomResourceDefinition crd",
            &[],
            true,
            &spec,
        ),
        node("v1 Secret shop/password", &["shop"]),
        node_with(
            "a.io/v1 Database shop/db",
            &["crd", "password"],
            true,
            &Value::Null,
        ),
        node("v1 Pod shop/web", &["db"]),
    ]))
}

fn deleted(nodes: &[sealed::Node], prune_data: bool) -> Vec<String> {
    let graph = graph(nodes);
    let plan = inventory().merge(&graph).plan_prune(&graph, prune_data);
    plan.delete.into_iter().map(|object| object.name).collect()
}

#[test]
fn data_and_its_dependencies_are_retained() {
    assert_eq!(deleted(&[], false), ["web"]);
    assert_eq!(deleted(&[], true), ["web", "db", "password", "shop", "crd"]);
}

#[test]
fn a_deletion_never_cascades_to_a_remaining_object() {
    assert_eq!(
        deleted(&[node("a.io/v2 Database shop/db", &[])], true),
        ["web", "password"]
    );
    assert_eq!(
        deleted(&[imported(node("v1 Secret shop/password", &[]), &[])], true),
        ["web", "db", "crd"]
    );
}

#[test]
fn only_a_valid_inventory_is_read() {
    let json = String::from_utf8(inventory().to_json()).unwrap();
    assert_eq!(Inventory::from_json(json.as_bytes()), Ok(inventory()));
    for (from, to) in [
        (":1,", ":2,"),
        ("[3]", "[4]"),
        ("\"web\"", "\"\""),
        ("\"stateful\":true,", ""),
        ("]}]}", ""),
    ] {
        assert!(
            Inventory::from_json(json.replace(from, to).as_bytes()).is_err(),
            "{from}"
        );
    }
}
