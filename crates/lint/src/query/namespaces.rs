//! The namespaces of a cluster.

use link::Linked;

/// Returns the namespaces that the repository creates or uses, with duplicates.
pub(crate) fn known_namespaces<'a>(linked: &'a Linked<'a>, cluster: &'a str) -> Vec<&'a str> {
    let created = linked.exports.namespaces(cluster).into_iter();
    let components = linked.world.components.iter();
    let targeted = components.filter_map(|component| component.default_namespace());

    let mut namespaces = linked.populated_namespaces(cluster);
    namespaces.extend(created.map(|name| name.as_str()));
    namespaces.extend(targeted.map(|name| name.as_str()));
    namespaces.extend(kubeapi::BUILTIN_NAMESPACES);
    namespaces
}
