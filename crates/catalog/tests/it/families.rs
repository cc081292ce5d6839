//! The deletion policies of cloud resources.

use catalog::Resource;
use catalog::internal::{Catalog, Persistence, PolicyDefaults};
use yaml::Node;

/// Describes the deletion of a manifest, whose keys `namespace` and `controller` are its defaults.
fn outcome(node: &Node) -> &'static str {
    let (group, _) = node
        .str_at(&["apiVersion"])
        .unwrap()
        .split_once('/')
        .unwrap();
    let object = Resource {
        group,
        kind: node.str_at(&["kind"]).unwrap(),
        namespace: "shop",
        name: "one",
        node,
    };
    let defaults = PolicyDefaults {
        namespace: node.get("namespace"),
        controller: node.get("controller"),
    };

    let catalog = Catalog::built_in();
    if catalog.family(object).is_none() {
        "no family"
    } else if catalog.retains_resource(object, defaults) {
        "retained"
    } else if catalog.persistence(object) == Persistence::Data {
        "data"
    } else if catalog.external_data(object).is_some() {
        "settings"
    } else {
        "unknown"
    }
}

#[test]
fn each_deletion_has_its_outcome() {
    let table =
        yaml::manifest_to_json(include_str!("families.yaml"), yaml::FileId(0), false).unwrap();
    assert!(!table.entries().is_empty());

    let mut wrong = Vec::new();
    for entry in table.entries() {
        let expected = entry.key.as_str().unwrap();
        for (index, manifest) in entry.value.items().iter().enumerate() {
            let actual = outcome(manifest);
            if actual != expected {
                wrong.push(format!("{expected}[{index}]: {actual}"));
            }
        }
    }
    assert_eq!(wrong, [""; 0]);
}

#[test]
fn a_change_cannot_declare_its_own_deletion_harmless() {
    let file = "version: 1\nfamilies: [{name: x, kinds: '*/*', retains: 'true', help: x}]\nexternalKinds: [{kinds: '*', data: false}]";
    let head = Catalog::parse([("a.yaml", file)], &yaml::SourceMap::new()).unwrap();
    let bucket = Resource {
        group: "s3.services.k8s.aws",
        kind: "Bucket",
        namespace: "shop",
        name: "one",
        node: &Node::null(),
    };
    assert!(head.retains_resource(bucket, PolicyDefaults::default()));

    let both = head.union(Catalog::built_in());
    assert!(!both.retains_resource(bucket, PolicyDefaults::default()));
    assert_eq!(both.persistence(bucket), Persistence::Data);
}
