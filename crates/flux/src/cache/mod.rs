//! Reuses builds across entrypoints and revisions.
//!
//! An entry is keyed by the inputs that are known before the build. It holds one result for each
//! state of the inputs that only the build reveals: files, or a chart's API queries.

mod key;
mod kustomization;
mod release;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use yaml::{FilePool, SourceMap};

use crate::chart::ChartCache;
use crate::memo::Memo;

/// Kustomization builds, Helm renders and loaded charts, by the digests of their inputs.
///
/// One cache can serve any trees and settings. It contains Secret values, and keeps all entries
/// until it is dropped.
#[derive(Default)]
pub struct BuildCache {
    files: Arc<FilePool>,
    pub(crate) charts: Arc<ChartCache>,
    kustomizations: Memo<Vec<kustomization::Entry>>,
    releases: Memo<Vec<release::Entry>>,
    built: AtomicUsize,
    reused: AtomicUsize,
}

impl BuildCache {
    /// Returns the number of builds and renders that were run.
    pub fn built(&self) -> usize {
        self.built.load(Ordering::Relaxed)
    }

    /// Returns the number of builds and renders that were reused.
    pub fn reused(&self) -> usize {
        self.reused.load(Ordering::Relaxed)
    }

    /// Returns the pool of the files that the spans of cached builds refer to.
    pub fn files(&self) -> &Arc<FilePool> {
        &self.files
    }

    fn count(&self, is_reused: bool) {
        let counter = if is_reused { &self.reused } else { &self.built };
        counter.fetch_add(1, Ordering::Relaxed);
    }
}

/// The access of one render to a [`BuildCache`].
pub(crate) struct CachedBuilder<'a> {
    cache: &'a BuildCache,
    settings: &'a crate::Settings,
    pub source_map: Arc<SourceMap>,
    file_digests: key::FileDigests,
}

impl<'a> CachedBuilder<'a> {
    /// Creates the render's source map, starting with the unpooled files of `initial`.
    pub fn new(cache: &'a BuildCache, settings: &'a crate::Settings, initial: &SourceMap) -> Self {
        let source_map = initial.with_pool(&cache.files);
        CachedBuilder {
            cache,
            settings,
            file_digests: key::FileDigests::new(source_map.clone()),
            source_map,
        }
    }
}
