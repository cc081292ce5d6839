//! A rendered project.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use config::Config;
use flux::internal::{Charts, Probe};
use link::internal::Catalog;
use lint::{Notice, Redactor};
use model::{ComponentId, RenderedEntrypoint, Repository};
use source::Statistics;
use yaml::{SourceMap, Span};

use crate::cache::Results;
use crate::configs::Configs;
use crate::{Packages, ShardInfo};

/// A rendered project with its configuration and source map. Immutable and cheap to clone.
///
/// Each snapshot has its own source map, so a span is valid only in the snapshot it came from.
#[derive(Clone)]
pub struct Snapshot(
    Arc<Contents>,
    Option<Arc<ShardInfo>>,
    Arc<AssertUnwindSafe<Charts>>,
    Catalog,
);

struct Contents {
    repository: Repository,
    configs: Configs,
    is_partial: bool,
    fetch_statistics: Option<Statistics>,
    notices: Vec<Notice>,
    redactor: Arc<Redactor>,
    cache: Arc<Results>,
    packages: Packages,
}

impl Snapshot {
    pub(crate) fn new(
        repository: Repository,
        configs: Configs,
        is_partial: bool,
        fetch_statistics: Option<Statistics>,
        notices: Vec<Notice>,
        cache: Arc<Results>,
        packages: Packages,
    ) -> Self {
        let secrets = configs.with_all_secrets();
        let redactor = Arc::new(crate::pool::install(|| {
            Redactor::new(&repository, &secrets)
        }));
        let contents = Contents {
            repository,
            configs,
            is_partial,
            fetch_statistics,
            notices,
            redactor,
            cache,
            packages,
        };
        Snapshot(Arc::new(contents), None, Arc::default(), Catalog::default())
    }

    pub(crate) fn with_shard(self, shard: Option<ShardInfo>) -> Self {
        Snapshot(self.0, shard.map(Arc::new), self.2, self.3)
    }

    pub(crate) fn with_charts(self, charts: Charts) -> Self {
        Snapshot(self.0, self.1, Arc::new(AssertUnwindSafe(charts)), self.3)
    }

    pub(crate) fn with_catalog(self, catalog: Catalog) -> Self {
        Snapshot(self.0, self.1, self.2, catalog)
    }

    /// Returns the catalog, with the entries of the repository.
    pub(crate) fn catalog(&self) -> &Catalog {
        &self.3
    }

    /// Returns a release that can be rendered again, unless its chart is unavailable.
    pub(crate) fn probe(
        &self,
        entrypoint: &RenderedEntrypoint,
        id: ComponentId,
    ) -> Option<Probe<'_>> {
        self.2.release(&entrypoint.entrypoint, id)
    }

    /// Returns the snapshot's place among the shards, if one was requested.
    pub fn shard(&self) -> Option<&ShardInfo> {
        self.1.as_deref()
    }

    /// Returns the redactor that everything printed or stored about this snapshot must pass.
    pub fn redactor(&self) -> &Arc<Redactor> {
        &self.0.redactor
    }

    /// Returns the rendered repository, including its secrets.
    pub fn repository(&self) -> &Repository {
        &self.0.repository
    }

    /// Returns the rendered entrypoints. Only a shard or the base of a comparison can have none.
    pub fn entrypoints(&self) -> &[RenderedEntrypoint] {
        &self.0.repository.worlds
    }

    /// Returns the configuration that the snapshot was rendered with, without the `externals`,
    /// `repoSource` and `timing` of single entrypoints. The configuration of a graph has them.
    pub fn config(&self) -> &Config {
        &self.0.configs.shared
    }

    pub(crate) fn configs(&self) -> &Configs {
        &self.0.configs
    }

    /// Returns the diagnostics and derived dependencies of the cluster file, if one was rendered.
    pub fn packages(&self) -> &Packages {
        &self.0.packages
    }

    /// Returns the source files that spans point into.
    pub fn source_map(&self) -> &SourceMap {
        &self.0.repository.texts
    }

    /// Whether the caller selected the entrypoints, so that the repository may have others.
    pub fn is_partial(&self) -> bool {
        self.0.is_partial
    }

    /// Returns the download and cache statistics, if the cache was enabled.
    pub fn fetch_statistics(&self) -> Option<&Statistics> {
        self.0.fetch_statistics.as_ref()
    }

    /// Returns the notices about inputs that could not be loaded.
    pub(crate) fn notices(&self) -> &[Notice] {
        &self.0.notices
    }

    pub(crate) fn cache(&self) -> &Results {
        &self.0.cache
    }

    /// Formats a span as `file:line:column`.
    pub fn location(&self, span: Span) -> Option<String> {
        format_location(self.source_map(), span)
    }
}

pub(crate) fn format_location(source_map: &SourceMap, span: Span) -> Option<String> {
    let at = source_map.location(span)?;
    Some(format!("{}:{}:{}", at.file, at.line, at.column))
}
