//! Items for the other crates of fluxlint. They are not part of the supported API.

use std::sync::Arc;

pub use crate::edit::{Edit, Editor, Hop, Operation, Refusal, Replacement};
pub use crate::json_read::from_json_within;
use crate::{FilePool, Origin, SourceFile, SourceMap};

/// Copies a source map, keeping its IDs, and makes those files virtual that `origin` has one for.
pub fn with_origins(
    source_map: &SourceMap,
    origin: impl Fn(&SourceFile) -> Option<Origin>,
) -> Arc<SourceMap> {
    source_map.with_origins(origin)
}

/// Returns the number of files that a pool remembers.
pub fn pooled_files(pool: &FilePool) -> usize {
    pool.len()
}
