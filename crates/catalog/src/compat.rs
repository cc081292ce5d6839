//! Deprecated names from earlier releases.

#[doc(hidden)]
#[deprecated(note = "the kind alone does not show whether a custom resource requests storage")]
pub fn holds_data(group: &str, kind: &str) -> bool {
    let mut entries = crate::catalog::Catalog::built_in().entries_of(group, kind);
    entries.any(|entry| entry.data == Some(true)) || (group, kind) == ("", "Secret")
}
