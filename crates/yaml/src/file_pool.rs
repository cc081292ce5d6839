//! File IDs that are stable across source maps.

use std::hash::BuildHasher;
use std::sync::{Arc, PoisonError, RwLock};

use rustc_hash::{FxBuildHasher, FxHashMap};

use crate::{FileId, SourceFile};

/// The first pooled ID. Lower IDs belong to individual source maps.
const FIRST_ID: u32 = 1 << 31;

/// Assigns one ID to all files with the same name, contents and origin.
/// See [`SourceMap::with_pool`](crate::SourceMap::with_pool).
#[derive(Debug, Default)]
pub struct FilePool(RwLock<Files>);

#[derive(Debug, Default)]
struct Files {
    /// The files by ID. IDs of removed files are not assigned again.
    all: Vec<Option<Arc<SourceFile>>>,
    by_hash: FxHashMap<u64, Vec<usize>>,
}

impl FilePool {
    pub(crate) fn intern(&self, file: Arc<SourceFile>) -> FileId {
        let key = (&file.name, &file.origin, &file.text);
        let hash = FxBuildHasher.hash_one(key);
        let Files { all, by_hash } = &mut *self.0.write().unwrap_or_else(PoisonError::into_inner);
        let candidates = by_hash.entry(hash).or_default();
        let known = candidates.iter().copied().find(|index| {
            let other = all.get(*index).and_then(Option::as_ref);
            other.is_some_and(|other| (&other.name, &other.origin, &other.text) == key)
        });
        let index = known.unwrap_or(all.len());
        if known.is_none() {
            candidates.push(index);
            all.push(Some(file));
        }
        id(index)
    }

    pub(crate) fn get(&self, id: FileId) -> Option<Arc<SourceFile>> {
        let index = id.0.checked_sub(FIRST_ID)?;
        let files = self.0.read().unwrap_or_else(PoisonError::into_inner);
        files.all.get(index as usize)?.clone()
    }

    /// Removes the files that `keep` rejects. Their spans no longer have a location.
    pub fn retain(&self, keep: impl Fn(FileId) -> bool) {
        let Files { all, by_hash } = &mut *self.0.write().unwrap_or_else(PoisonError::into_inner);
        by_hash.retain(|_, indices| {
            for index in indices.extract_if(.., |index| !keep(id(*index))) {
                all[index] = None;
            }
            !indices.is_empty()
        });
    }
}

fn id(index: usize) -> FileId {
    u32::try_from(index).map_or(FileId::NONE, |index| FileId(FIRST_ID.saturating_add(index)))
}
