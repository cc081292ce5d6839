//! Suggestions for misspelled names.

pub use link::nearest;
