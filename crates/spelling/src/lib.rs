//! Suggests corrections for misspelt names.
//!
//! All searches count the same edits. They differ in how much they tolerate, because a wrong
//! suggestion costs more for the name of an object than for a key among a few known ones.

mod keys;
mod names;

/// Items for the other crates of fluxlint. They can change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::keys::{nearest_field, nearest_setting, nearest_value_key};
    pub use crate::names::{Names, is_typo, nearest};

    /// Counts the insertions, deletions, replacements and swaps that turn one string into another.
    pub fn edits(a: &str, b: &str) -> usize {
        strsim::damerau_levenshtein(a, b)
    }

    /// Returns the share of the longer string that needs no edit, from 0 to 1.
    pub fn similarity(a: &str, b: &str) -> f64 {
        strsim::normalized_damerau_levenshtein(a, b)
    }
}
