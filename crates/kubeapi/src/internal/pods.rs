//! The pod templates of built-in workloads.

use yaml::Node;

use crate::split_api_version;

/// Returns the path to the pod template of a kind. It is empty for a Pod.
pub fn template_path(group: &str, kind: &str) -> Option<&'static [&'static str]> {
    match (group, kind) {
        ("", "Pod") => Some(&[]),
        ("", "ReplicationController")
        | ("apps", "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet")
        | ("batch", "Job") => Some(&["spec", "template"]),
        ("batch", "CronJob") => Some(&["spec", "jobTemplate", "spec", "template"]),
        _ => None,
    }
}

/// Returns the path to the pod template of a manifest. Versions other than `v1` are not served.
pub fn template_path_of(object: &Node) -> Option<&'static [&'static str]> {
    let (group, version) = split_api_version(object.str_at(&["apiVersion"])?);
    template_path(group, object.str_at(&["kind"])?).filter(|_| version == "v1")
}

/// Returns the `spec` of the pods of an object of the given kind.
pub fn spec<'a>(group: &str, kind: &str, object: &'a Node) -> Option<&'a Node> {
    object.path(template_path(group, kind)?)?.get("spec")
}
