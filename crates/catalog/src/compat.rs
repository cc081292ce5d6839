//! Deprecated names from earlier releases.

#[doc(hidden)]
#[deprecated(note = "the kind alone does not show whether a custom resource requests storage")]
pub fn holds_data(group: &str, kind: &str) -> bool {
    crate::lifecycle::lists(crate::persistence::DATA, group, kind)
        || (group, kind) == ("", "Secret")
}
