//! Results that are shared between renders.

use std::sync::Arc;

use flux::BuildCache;
use validation::ValidationCache;

/// A handle to builds, charts and validation results in memory. Clones share their contents.
///
/// It can serve any projects and revisions, and grows until its last clone is dropped.
#[derive(Clone, Default)]
pub struct RenderCache {
    builds: Arc<BuildCache>,
    pub(crate) validation: Arc<ValidationCache>,
}

impl RenderCache {
    /// Returns the cached builds.
    pub fn builds(&self) -> &BuildCache {
        &self.builds
    }

    /// Drops the handle on another thread, because freeing the charts is slow.
    pub(crate) fn drop_in_background(self) {
        crate::pool::install(|| rayon::spawn(move || drop(self)));
    }
}
