//! Builders of sealed graphs.

use sealed::{Action, Dependency, DependencyKind, Graph, Node, ObjectRef};
use serde_json::{Value, json};

/// Returns a node for `apiVersion Kind [namespace/]name`, whose ID is its name.
pub fn node(address: &str, depends_on: &[&str]) -> Node {
    node_with(address, depends_on, false, &Value::Null)
}

pub fn node_with(address: &str, depends_on: &[&str], stateful: bool, spec: &Value) -> Node {
    let [api_version, kind, path] = address.split(' ').collect::<Vec<_>>().try_into().unwrap();
    let (namespace, name) = path.split_once('/').unwrap_or(("", path));
    let manifest = json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "namespace": namespace}, "spec": spec});
    Node {
        id: name.into(),
        instance: None,
        object: ObjectRef {
            api_version: api_version.into(),
            kind: kind.into(),
            namespace: namespace.into(),
            name: name.into(),
        },
        action: Action::Apply {
            manifest: manifest.to_string(),
            stateful,
        },
        readiness: None,
        depends_on: depends_on
            .iter()
            .map(|id| Dependency {
                id: (*id).into(),
                kind: DependencyKind::Content,
            })
            .collect(),
    }
}

pub fn imported(node: Node, keys: &[&str]) -> Node {
    let keys = keys.iter().map(|key| (*key).into()).collect();
    Node {
        action: Action::AwaitObject { keys },
        ..node
    }
}

pub fn graph(nodes: impl Into<Vec<Node>>) -> Graph {
    Graph::seal("test", nodes.into()).unwrap()
}
