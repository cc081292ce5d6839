//! Decides whether the clock, a random value or the revision affects more than a rollout.
//!
//! Both revisions of a comparison normally get the same ones, so that a timestamp in an annotation
//! is no change. That would hide a claim that is replaced, or an update that is rejected.

use model::Object;
use yaml::Node;

use super::HoldsData;
use crate::release::compose::{Release, unstable};

/// Whether the clock or a random value is in a name or field that must not change.
pub(super) fn depends_on_time(release: &Release, holds_data: HoldsData<'_>) -> bool {
    release.objects.iter().any(|object| {
        let mut pointers = object.placeholders().iter();
        pointers.any(|pointer| is_significant(object, pointer, holds_data))
    })
}

/// Whether two renders differ in such a name or field.
pub(super) fn differs(first: &Release, second: &Release, holds_data: HoldsData<'_>) -> bool {
    let others = super::by_identity(&second.objects);
    first.objects.iter().any(|object| {
        let other = others.get(&object.identity).map(|other| &*other.node);
        let mut pointers = unstable::differences(&object.node, other).into_iter();
        pointers.any(|pointer| is_significant(object, &pointer, holds_data))
    })
}

/// Whether a change at a JSON pointer matters. The empty pointer stands for the object's name.
fn is_significant(object: &Object, pointer: &str, holds_data: HoldsData<'_>) -> bool {
    // Helm creates a hook again for each upgrade anyway.
    if object.hook().is_some() {
        return false;
    }

    // Under the same name, a new Job would look like a forbidden update of the old one.
    let kind = object.identity.kind.as_str();
    if pointer.is_empty() {
        return matches!(kind, "Job" | "Pod") || is_immutable(object) || holds_data(object);
    }

    let expires = object.node.path(&["spec", "ttlSecondsAfterFinished"]);
    let immutable_fields: &[&str] = match kind {
        "Deployment" | "DaemonSet" => &["/spec/selector"],
        "StatefulSet" => &[
            "/spec/selector",
            "/spec/serviceName",
            "/spec/volumeClaimTemplates",
        ],
        "Job" if expires.is_none() => &["/spec/template"],
        "PersistentVolumeClaim" => &["/spec"],
        _ if is_immutable(object) => &["/data", "/stringData", "/binaryData"],
        _ => &[],
    };
    immutable_fields.iter().any(|it| pointer.starts_with(it))
}

fn is_immutable(object: &Object) -> bool {
    object.node.get("immutable").and_then(Node::as_bool) == Some(true)
}
