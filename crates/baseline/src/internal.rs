//! Items for the other crates of fluxlint. They can change in any release.

use crate::Stale;

/// Returns the components whose entry, from an earlier release, has suppressed build errors that it
/// does not list.
pub fn builds_with_unlisted_errors(stale: &Stale) -> impl Iterator<Item = &str> {
    let entries = stale.rest.entries.iter();
    entries
        .filter(|entry| entry.had_unlisted_errors)
        .map(|entry| entry.component.as_str())
}
