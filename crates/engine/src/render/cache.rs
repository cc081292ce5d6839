//! Results that are shared between renders.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use flux::BuildCache;
use model::internal::{Lease, Summaries};
use validation::ValidationCache;

use crate::analysis::kyverno;
use crate::render::build_store::DiskStore;
use crate::render::mirror_files::MirrorFiles;

/// The further renders that an entry survives for each render that uses it.
const EXTENSION: u8 = 3;

/// A handle to builds, charts and validation results. Clones share their contents.
///
/// It can serve any projects and revisions, and grows until [`RenderCache::evict_unused`].
#[derive(Clone)]
pub struct RenderCache {
    builds: Arc<BuildCache>,
    pub(crate) results: Arc<Results>,
}

/// The part of a cache that snapshots use after they are rendered.
#[derive(Default)]
pub(crate) struct Results {
    pub validation: ValidationCache,
    pub kyverno: kyverno::Reports,
    pub summaries: Arc<Summaries>,
    pub mirror_files: Arc<MirrorFiles>,
    pub store: Option<Arc<DiskStore>>,
    /// Whether a render has finished since the cache last aged.
    has_rendered: AtomicBool,
    has_aged: AtomicBool,
}

impl Results {
    /// Returns the store on disk, unless the results in memory have taken over.
    pub fn store_of_first_run(&self) -> Option<&DiskStore> {
        let has_aged = self.has_aged.load(Ordering::Relaxed);
        self.store.as_deref().filter(|_| !has_aged)
    }
}

impl Default for RenderCache {
    fn default() -> Self {
        Self::with_store(None)
    }
}

impl RenderCache {
    /// Creates a cache that shares builds with other runs of this program through `directory`,
    /// where they occupy at most `max_bytes`. Renders succeed even if it is not writable.
    pub fn persistent(directory: &Path, max_bytes: u64) -> Self {
        Self::with_store(DiskStore::open(directory, max_bytes).map(Arc::new))
    }

    fn with_store(store: Option<Arc<DiskStore>>) -> Self {
        let builds = store.clone().map(|store| BuildCache::with_store(store));
        let builds = builds.unwrap_or_default();
        let results = Results {
            summaries: flux::internal::summaries(&builds).clone(),
            store,
            ..Results::default()
        };
        RenderCache {
            builds: Arc::new(builds),
            results: Arc::new(results),
        }
    }

    /// Frees the memory of everything that was not used since the previous call.
    pub fn evict_unused(&self) {
        self.evict(0);
    }

    pub(crate) fn record_render(&self, is_single: bool) {
        let results = &self.results;
        let is_first = !results.has_rendered.load(Ordering::Relaxed)
            && !results.has_aged.load(Ordering::Relaxed);
        results.summaries.set_single_use(is_single && is_first);
        self.results.has_rendered.store(true, Ordering::Relaxed);
    }

    /// Frees what recent renders have not used. Does nothing without a render since the last call.
    pub(crate) fn age(&self) {
        if self.results.has_rendered.swap(false, Ordering::Relaxed) {
            // The first render shows the saved files, which later edits keep returning to.
            let has_aged = self.results.has_aged.swap(true, Ordering::Relaxed);
            self.evict(if has_aged { EXTENSION } else { Lease::MAX });
        }
    }

    fn evict(&self, extension: u8) {
        // Dropping deep nodes needs the stack of the pool.
        crate::pool::install(|| {
            validation::internal::evict(&self.results.validation, extension);
            self.results.kyverno.evict(extension);
            self.results.mirror_files.evict(extension);
            flux::internal::evict(&self.builds, extension);
        });
    }

    pub(crate) fn retained(&self) -> usize {
        flux::internal::retained(&self.builds)
            + validation::internal::retained(&self.results.validation)
            + self.results.kyverno.retained()
    }

    /// Returns the cached builds.
    pub fn builds(&self) -> &BuildCache {
        &self.builds
    }

    /// Drops the handle on another thread, because freeing the charts is slow.
    pub(crate) fn drop_in_background(self) {
        crate::pool::install(|| rayon::spawn(move || drop(self)));
    }
}
