//! Results that are shared between renders.

use std::path::Path;
use std::sync::Arc;

use flux::BuildCache;
use validation::ValidationCache;

use crate::build_store::DiskStore;

/// A handle to builds, charts and validation results. Clones share their contents.
///
/// It can serve any projects and revisions, and grows until [`RenderCache::evict_unused`].
#[derive(Clone, Default)]
pub struct RenderCache {
    builds: Arc<BuildCache>,
    pub(crate) validation: Arc<ValidationCache>,
}

impl RenderCache {
    /// Creates a cache that shares builds with other runs of this program through `directory`,
    /// where they occupy at most `max_bytes`. Renders succeed even if it is not writable.
    pub fn persistent(directory: &Path, max_bytes: u64) -> Self {
        let store = DiskStore::open(directory, max_bytes);
        let builds = store.map(|store| BuildCache::with_store(Arc::new(store)));
        RenderCache {
            builds: Arc::new(builds.unwrap_or_default()),
            validation: Arc::default(),
        }
    }

    /// Frees the memory of everything that was not used since the previous call. Snapshots from
    /// before that call may lose their locations.
    pub fn evict_unused(&self) {
        crate::pool::install(|| {
            self.builds.evict_unused();
            self.validation.evict_unused();
        });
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
