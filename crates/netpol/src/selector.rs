//! Labels and label selectors.

use std::collections::BTreeMap;

use ecow::EcoString;
use yaml::Node;

/// Labels, or the `matchLabels` of a selector.
pub type Labels = BTreeMap<EcoString, EcoString>;

/// The label that the API server sets on every namespace.
pub(crate) const NAMESPACE_NAME: &str = "kubernetes.io/metadata.name";

/// Whether Kubernetes adds a label when it creates a pod.
pub(crate) fn is_runtime_label(key: &str) -> bool {
    matches!(
        key.split_once('/').map_or(key, |(prefix, _)| prefix),
        "pod-template-hash"
            | "controller-revision-hash"
            | "controller-uid"
            | "job-name"
            | "batch.kubernetes.io"
            | "statefulset.kubernetes.io"
            | "apps.kubernetes.io"
            | "topology.kubernetes.io"
    )
}

pub(crate) fn is_known(text: &str) -> bool {
    !yaml::unknown::contains_part(text) && !text.contains("${")
}

pub(crate) fn items<'a>(node: &'a Node, path: &[&str]) -> &'a [Node] {
    node.path(path).map_or(&[], Node::items)
}

pub(crate) fn labels(node: Option<&Node>) -> Labels {
    let entries = node.into_iter().flat_map(Node::entries);
    entries
        .filter_map(|entry| Some((entry.key.text()?.clone(), entry.value.text()?.clone())))
        .collect()
}

/// Whether a `LabelSelector` matches, or `None` if that depends on an unknown value.
/// `may_be_added` identifies the keys that may exist although `labels` lacks them.
pub(crate) fn matches(
    selector: &Node,
    labels: &Labels,
    may_be_added: impl Fn(&str) -> bool,
) -> Option<bool> {
    let has = |key: &Node, values: &[Node]| {
        let key = key.text().filter(|key| is_known(key))?;
        let Some(label) = labels.get(key) else {
            return (!may_be_added(key)).then_some(false);
        };
        let mut values = values.iter().filter_map(Node::text).peekable();
        if values.peek().is_none() || values.clone().any(|value| value == label) {
            return Some(true);
        }
        (is_known(label) && values.all(|value| is_known(value))).then_some(false)
    };
    let pairs = selector
        .get("matchLabels")
        .into_iter()
        .flat_map(Node::entries);
    let pairs = pairs.map(|pair| has(&pair.key, std::slice::from_ref(&pair.value)));
    let expressions = items(selector, &["matchExpressions"])
        .iter()
        .map(|expression| {
            let found = has(expression.get("key")?, items(expression, &["values"]))?;
            match expression.str_at(&["operator"])? {
                "In" | "Exists" => Some(found),
                "NotIn" | "DoesNotExist" => Some(!found),
                _ => None,
            }
        });
    let mut is_certain = !selector.unknown;
    for result in pairs.chain(expressions) {
        if result == Some(false) {
            return result;
        }
        is_certain &= result.is_some();
    }
    is_certain.then_some(true)
}
