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

/// Returns the result of `compute`, which runs once for as long as a pool keeps the file.
///
/// The type `T` identifies the function, which must depend on nothing but the file and its ID.
pub fn derived<T: Send + Sync + 'static>(file: &SourceFile, compute: impl FnOnce() -> T) -> Arc<T> {
    file.derived(compute)
}
