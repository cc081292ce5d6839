//! Items for the other fluxlint crates. They are not part of the API, and may change in any release.

pub mod image;
pub mod pods;
pub mod quantity;
pub mod redact;
pub mod selector;
pub mod word_list;
pub mod words;
pub mod workload;
