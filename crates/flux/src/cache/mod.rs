//! Reuses builds across entrypoints, revisions and runs.
//!
//! An entry is keyed by the inputs that are known before the build. It holds one result for each
//! state of the inputs that only the build reveals: files, or a chart's API queries.

mod codec;
mod files;
mod key;
mod kustomization;
mod release;
pub(crate) mod secrets;
mod store;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use model::Object;
use yaml::{FilePool, Node, SourceMap};

use crate::chart::ChartCache;
use crate::memo::{Memo, lock};
use crate::values::ValuesSource;
pub(crate) use release::{ReleaseRequest, Rendered};
pub use store::BuildStore;
use store::Persistence;

/// Kustomization builds, Helm renders and loaded charts, by the digests of their inputs.
///
/// One cache can serve any trees and settings. Its memory contains Secret values, but its store
/// does not.
#[derive(Default)]
pub struct BuildCache {
    files: Arc<FilePool>,
    pub(crate) charts: Arc<ChartCache>,
    kustomizations: Memo<Results<kustomization::Entry>>,
    releases: Memo<Results<release::Entry>>,
    /// The source maps of the renders since the last eviction.
    source_maps: Mutex<Vec<Arc<SourceMap>>>,
    persistence: Option<Persistence>,
    built: AtomicUsize,
    reused: AtomicUsize,
}

impl BuildCache {
    /// Creates a cache that also looks for builds in `store`. See [`BuildCache::persist`].
    pub fn with_store(store: Arc<dyn BuildStore>) -> Self {
        BuildCache {
            persistence: Some(Persistence::new(store)),
            ..Self::default()
        }
    }

    /// Writes the new builds to the store, except those with a string that `is_secret` accepts.
    pub fn persist(&self, is_secret: &(dyn Fn(&str) -> bool + Sync)) {
        if let Some(persistence) = &self.persistence {
            persistence.flush(is_secret);
        }
    }

    /// Frees everything that no render has used since the previous call. Spans in the results of
    /// earlier renders may lose their files. It must not be called during a render.
    pub fn evict_unused(&self) {
        self.kustomizations.evict_unused(Results::evict_unused);
        self.releases.evict_unused(Results::evict_unused);
        self.charts.evict_unused(|_| {});
        let source_maps = std::mem::take(&mut *lock(&self.source_maps));
        let used: BTreeSet<_> = source_maps.iter().flat_map(|map| map.ids()).collect();
        self.files.retain(|id| used.contains(&id));
    }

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

/// The results for one key, oldest first, each with whether it was used since the last eviction.
struct Results<T>(Vec<(T, bool)>);

impl<T> Default for Results<T> {
    fn default() -> Self {
        Results(Vec::new())
    }
}

impl<T> Results<T> {
    /// Returns the newest current result, or else adds the one that `load` finds.
    fn find(
        &mut self,
        is_current: impl Fn(&T) -> bool,
        load: impl FnOnce() -> Option<T>,
    ) -> Option<&T> {
        let Some(index) = self.0.iter().rposition(|(result, _)| is_current(result)) else {
            return Some(self.add(load()?));
        };
        let (result, is_used) = &mut self.0[index];
        *is_used = true;
        Some(result)
    }

    fn add(&mut self, result: T) -> &T {
        &self.0.push_mut((result, true)).0
    }

    fn evict_unused(&mut self) {
        self.0.retain_mut(|(_, is_used)| std::mem::take(is_used));
    }
}

/// Whether the caller of a render reads the values of the Secrets that charts render.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SecretValues {
    /// It does, so a stored release with a Secret is rendered again.
    #[default]
    Required,
    /// It does not, so a value that no component reads may be replaced with a digest.
    Optional,
}

/// The access of one render to a [`BuildCache`].
pub(crate) struct CachedBuilder<'a> {
    cache: &'a BuildCache,
    settings: &'a crate::Settings,
    secret_values: SecretValues,
    pub source_map: Arc<SourceMap>,
    file_digests: key::FileDigests,
    derived: secrets::DerivedObjects,
}

impl<'a> CachedBuilder<'a> {
    /// Creates the render's source map, starting with the unpooled files of `initial`.
    pub fn new(
        cache: &'a BuildCache,
        settings: &'a crate::Settings,
        secret_values: SecretValues,
        initial: &SourceMap,
    ) -> Self {
        let source_map = initial.with_pool(&cache.files);
        lock(&cache.source_maps).push(source_map.clone());
        CachedBuilder {
            cache,
            settings,
            secret_values,
            file_digests: key::FileDigests::new(source_map.clone()),
            source_map,
            derived: secrets::DerivedObjects::default(),
        }
    }

    /// Records that the `objects` of a build derive from a Secret's value if its inputs do.
    pub fn track_secrets<'o>(
        &self,
        inputs: &[&Node],
        values: &[ValuesSource],
        objects: impl Iterator<Item = &'o Arc<Object>>,
    ) {
        let reads_secret = |node: &&Node| self.derived.reach(node, values, self.settings);
        if self.cache.persistence.is_some() && inputs.iter().any(reads_secret) {
            self.derived.extend(objects);
        }
    }

    /// Returns the store, unless a build with these inputs can see a Secret's value.
    fn persistence(&self, object: &Node, values: &[ValuesSource]) -> Option<&'a Persistence> {
        (self.cache.persistence.as_ref())
            .filter(|_| !self.derived.reach(object, values, self.settings))
    }
}
