//! Labels and label selectors.

use std::collections::BTreeMap;

use ecow::EcoString;
use kubeapi::internal::selector::{Label, matches_with};
pub(crate) use kubeapi::internal::selector::{NAMESPACE_NAME, is_known};
use yaml::Node;

/// Labels, or the `matchLabels` of a selector.
pub type Labels = BTreeMap<EcoString, EcoString>;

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
    matches_with(selector, |key| match labels.get(key) {
        Some(value) => Label::Value(value),
        None if may_be_added(key) => Label::Possible,
        None => Label::Absent,
    })
}
