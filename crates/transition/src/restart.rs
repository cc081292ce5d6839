//! The conditions under which a workload replaces its pods.

use model::{Object, ObjectId};
use yaml::Node;

use crate::Compared;
use crate::upgrade::regenerated;

/// Whether a workload keeps pods running, and replaces them when its template changes.
pub fn replaces_pods(object: &Object) -> bool {
    let spec = |key| object.node.path(&["spec", key]);
    !matches!(object.identity.group.as_str(), "" | "batch")
        && object.identity.kind != "ReplicaSet"
        && object
            .node
            .path(&["spec", "template", "spec", "containers"])
            .is_some()
        && spec("replicas").and_then(Node::as_i64) != Some(0)
}

/// Whether a new pod template replaces the running pods.
pub fn rolls_out(workload: &Node) -> bool {
    workload.path(&["spec", "paused"]).and_then(Node::as_bool) != Some(true)
        && workload.str_at(&["spec", "updateStrategy", "type"]) != Some("OnDelete")
}

/// Whether an upgrade gives the pod template of an object in the head a new random value, time or revision.
pub fn has_random_template(compared: Compared<'_>, id: ObjectId) -> bool {
    compared.transition.effects.is_revised(id)
        || regenerated(compared, id)
            .iter()
            .any(|pointer| pointer.starts_with("/spec/template"))
}
