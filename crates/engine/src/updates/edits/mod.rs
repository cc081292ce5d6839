//! Reads the edits to documents.

pub(super) mod values;
pub(super) mod versions;
