//! Compares the platforms of an image with the nodes on which a pod can run.

use config::Images;
use ecow::EcoString;
use link::Linked;
use yaml::Node;

/// The platforms of a cluster's nodes.
pub(crate) struct NodePlatforms<'a> {
    /// Empty if they are unknown.
    pub names: Vec<&'a str>,
    /// The note for a finding, if they come from the record of the cluster.
    pub citation: Option<EcoString>,
}

/// Returns the configured platforms, or else the recorded ones of a component's cluster.
pub(crate) fn node_platforms<'a>(linked: &Linked<'a>, component: usize) -> NodePlatforms<'a> {
    let mut names = Vec::from_iter(linked.config.images.platforms.iter().map(|it| it.as_str()));
    let mut citation = None;

    if names.is_empty()
        && linked
            .component(component)
            .is_some_and(|it| it.cluster.is_empty())
        && let Some(record) = model::internal::record(linked.world)
    {
        // Taints usually keep other pods off Windows nodes.
        let recorded = record.platforms.iter().map(String::as_str);
        names.extend(recorded.filter(|name| name.starts_with("linux/")));
        citation = (!names.is_empty())
            .then(|| model::internal::cite_record(record, "the list of the nodes' platforms"));
    }
    NodePlatforms { names, citation }
}

/// Whether a pod can be scheduled on a platform that its image does not support.
pub(crate) fn lacks_platform(pod: &Node, available: &[EcoString], platform: &str) -> bool {
    let Some((os, architecture, variant)) = Images::parse_platform(platform) else {
        return false;
    };
    let mut available = available
        .iter()
        .filter_map(|platform| Images::parse_platform(platform));
    // A processor also runs images for its earlier variants.
    let is_supported = available.any(|image| {
        (image.0, image.1) == (os, architecture) && (variant.is_none() || image.2 <= variant)
    });
    !is_supported
        && allows_label(pod, "kubernetes.io/os", os)
        && allows_label(pod, "kubernetes.io/arch", architecture)
}

/// Whether the node selector and the required node affinity allow a node with this label.
fn allows_label(pod: &Node, key: &str, value: &str) -> bool {
    let excludes = |expression: &Node| {
        let is_listed = expression
            .get("values")
            .into_iter()
            .flat_map(Node::items)
            .any(|item| item.as_str() == Some(value));
        expression.str_at(&["key"]) == Some(key)
            && expression.str_at(&["operator"]) == Some(if is_listed { "NotIn" } else { "In" })
    };

    let allows = |term: &Node| {
        !term
            .get("matchExpressions")
            .into_iter()
            .flat_map(Node::items)
            .any(excludes)
    };

    let terms = pod.path(&[
        "affinity",
        "nodeAffinity",
        "requiredDuringSchedulingIgnoredDuringExecution",
        "nodeSelectorTerms",
    ]);
    pod.str_at(&["nodeSelector", key])
        .is_none_or(|selected| selected == value)
        && terms.is_none_or(|terms| terms.items().iter().any(allows))
}
