//! The records of clusters, as an input of a render.

use std::collections::BTreeMap;
use std::sync::Arc;

use config::internal::Record;
use ecow::EcoString;
use yaml::SourceMap;

use crate::BuildCache;

/// What each cluster has outside Git.
pub struct Records {
    /// The records, by the normalised path of their entrypoint.
    pub by_entrypoint: BTreeMap<EcoString, Arc<Record>>,
    /// Their files.
    pub source_map: Arc<SourceMap>,
}

impl Records {
    /// Returns no records. Those that are added have valid spans in the builds that `cache` reuses.
    pub fn new(cache: &BuildCache) -> Self {
        Records {
            by_entrypoint: BTreeMap::new(),
            source_map: SourceMap::new().with_pool(cache.files()),
        }
    }
}
