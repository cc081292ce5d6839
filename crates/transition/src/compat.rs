//! Deprecated names from earlier releases.

use model::Identity;

#[doc(hidden)]
#[deprecated(note = "the kind alone does not show whether a custom resource requests storage")]
#[allow(deprecated)]
pub fn holds_data(identity: &Identity) -> bool {
    catalog::lifecycle::holds_data(&identity.group, &identity.kind)
}
