//! Field access by dotted path.

use kubeapi::internal::pods::template_path_of;
use yaml::Node;

/// Returns the non-null value at `path`, or the unknown value that hides it.
pub(crate) fn get<'a>(node: &'a Node, path: &str) -> Option<&'a Node> {
    descend(node, path.split('.').filter(|key| !key.is_empty()))
}

fn descend<'a, 'k>(node: &'a Node, mut keys: impl Iterator<Item = &'k str>) -> Option<&'a Node> {
    keys.try_fold(node, |node, key| {
        if is_unknown(node) {
            Some(node)
        } else {
            node.get(key)
        }
    })
    .filter(|node| !node.is_null())
}

pub(crate) fn items<'a>(node: &'a Node, path: &str) -> &'a [Node] {
    get(node, path).map_or(&[], Node::items)
}

/// Returns the string at `path`, or an empty string.
pub(crate) fn string<'a>(node: &'a Node, path: &str) -> &'a str {
    get(node, path).and_then(Node::as_str).unwrap_or_default()
}

/// Returns the value of a string unless it is unknown.
pub(crate) fn known(node: &Node) -> Option<&str> {
    node.as_str().filter(|_| !is_unknown(node))
}

pub(crate) fn is_unknown(node: &Node) -> bool {
    node.unknown
        || node
            .text()
            .is_some_and(|text| yaml::unknown::contains_part(text))
}

pub(crate) fn contains_unknown(node: &Node) -> bool {
    is_unknown(node)
        || node.items().iter().any(contains_unknown)
        || node
            .entries()
            .iter()
            .any(|entry| is_unknown(&entry.key) || contains_unknown(&entry.value))
}

pub(crate) fn unknown() -> Node {
    Node::string(yaml::unknown::marker("admission"))
}

pub(crate) fn empty_map() -> Node {
    Node::map::<&str>([])
}

/// Splits an expression or a field name into identifiers.
pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_')
        .filter(|word| !word.is_empty())
}

/// Returns the pod template of a built-in workload, or the object itself if it is a Pod.
pub fn pod_template(object: &Node) -> Option<&Node> {
    descend(object, template_path_of(object)?.iter().copied())
}
