//! A rendered project.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use config::Config;
use ecow::EcoString;
use flux::internal::{
    Charts, ComponentFiles, EarlierBuild, FileLog, Footprint, LiveReleases, Probe,
    with_new_addresses,
};
use link::internal::Catalog;
use lint::{Notice, Redactor};
use model::{Component, ComponentId, RenderedEntrypoint, Repository};
use source::Statistics;
use yaml::{SourceMap, Span};

use crate::analysis::notices::UsedSuppressions;
use crate::render::cache::Results;
use crate::render::configs::Configs;
use crate::{Packages, ShardInfo};

/// A rendered project with its configuration and source map. Immutable and cheap to clone.
///
/// Each snapshot has its own source map, so a span is valid only in the snapshot it came from.
#[derive(Clone)]
pub struct Snapshot {
    contents: Arc<Contents>,
    shard: Option<Arc<ShardInfo>>,
    builds: Arc<AssertUnwindSafe<(Charts, FileLog)>>,
    live_releases: Arc<AssertUnwindSafe<LiveReleases>>,
    catalog: Catalog,
    fetch_notices: Arc<[EcoString]>,
    /// The suppressions that the skipped entrypoints use.
    pub(crate) used_elsewhere: Arc<[UsedSuppressions]>,
}

#[derive(Clone)]
struct Contents {
    repository: Repository,
    configs: Configs,
    is_partial: bool,
    fetch_statistics: Option<Statistics>,
    notices: Vec<Notice>,
    redactor: Arc<Redactor>,
    cache: Arc<Results>,
    packages: Packages,
    /// The files of earlier revisions, which the spans of some objects point into.
    earlier_sources: Vec<Arc<SourceMap>>,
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
            earlier_sources: Vec::new(),
        };

        Snapshot {
            contents: Arc::new(contents),
            shard: None,
            builds: Arc::default(),
            live_releases: Arc::default(),
            catalog: Catalog::default(),
            fetch_notices: Arc::default(),
            used_elsewhere: Arc::default(),
        }
    }

    pub(crate) fn with_fetch_notices(self, notices: Vec<EcoString>) -> Self {
        Snapshot {
            fetch_notices: notices.into(),
            ..self
        }
    }

    pub(crate) fn with_used_suppressions(self, used_elsewhere: Arc<[UsedSuppressions]>) -> Self {
        Snapshot {
            used_elsewhere,
            ..self
        }
    }

    pub(crate) fn with_shard(self, shard: Option<ShardInfo>) -> Self {
        let shard = shard.map(Arc::new);
        Snapshot { shard, ..self }
    }

    pub(crate) fn with_builds(self, charts: Charts, files: FileLog) -> Self {
        let builds = Arc::new(AssertUnwindSafe((charts, files)));
        Snapshot { builds, ..self }
    }

    pub(crate) fn with_live_releases(self, releases: &LiveReleases) -> Self {
        let live_releases = Arc::new(AssertUnwindSafe(releases.clone()));
        Snapshot {
            live_releases,
            ..self
        }
    }

    pub(crate) fn with_catalog(self, catalog: Catalog) -> Self {
        Snapshot { catalog, ..self }
    }

    /// Also redacts the secrets of earlier revisions, from which some objects were taken.
    pub(crate) fn with_secrets_of(mut self, earlier: &[Snapshot]) -> Self {
        if !earlier.is_empty() {
            let mut all = self.repository().clone();
            let entrypoints = earlier.iter().flat_map(Snapshot::entrypoints);
            all.worlds.extend(entrypoints.cloned());
            let secrets = self.configs().with_all_secrets();
            let redactor = crate::pool::install(|| Redactor::new(&all, &secrets));

            let contents = Arc::make_mut(&mut self.contents);
            contents.redactor = Arc::new(redactor);
            let sources = earlier.iter().map(|it| it.repository().texts.clone());
            contents.earlier_sources.extend(sources);
        }
        self
    }

    /// Returns the same snapshot, in which the selected components are not suspended.
    pub(crate) fn resuming(&self, selects: impl Fn(&str, &Component) -> bool) -> Self {
        let mut resumed = self.clone();
        for rendered in &mut Arc::make_mut(&mut resumed.contents).repository.worlds {
            for component in &mut rendered.components {
                component.suspended =
                    component.suspended && !selects(&rendered.entrypoint, component);
            }
        }
        resumed
    }

    /// Attributes to the change from `base` the failed requests for addresses that it alters.
    pub(crate) fn with_new_addresses(mut self, base: &Snapshot) -> Self {
        for index in 0..self.entrypoints().len() {
            let head = &self.entrypoints()[index];
            let changed = base.entrypoint(&head.entrypoint).and_then(|old| {
                with_new_addresses((old, &base.builds.0.1), (head, &self.builds.0.1))
            });
            if let Some(changed) = changed {
                Arc::make_mut(&mut self.contents).repository.worlds[index] = changed;
            }
        }
        self
    }

    /// Returns the source and the recorded reads of a component.
    pub(crate) fn files(&self, entrypoint: &str, id: ComponentId) -> Option<&ComponentFiles> {
        self.builds.0.1.of(entrypoint, id)
    }

    /// Whether any build has read a file.
    pub(crate) fn reads(&self, path: &str) -> bool {
        self.builds.0.1.reads(path)
    }

    /// Returns the footprints of the rendered and the skipped entrypoints, if they were recorded.
    pub(crate) fn footprints(&self) -> &[Footprint] {
        &self.builds.0.1.footprints
    }

    pub(crate) fn footprint(&self, entrypoint: &str) -> Option<&Footprint> {
        self.footprints()
            .iter()
            .find(|it| it.entrypoint == entrypoint)
    }

    /// Returns the build of a component, so that a later revision can use it.
    pub(crate) fn build(&self, entrypoint: &str, id: ComponentId) -> Option<EarlierBuild> {
        let (charts, files) = &self.builds.0;
        EarlierBuild::new(self.entrypoint(entrypoint)?, id, charts, files)
    }

    /// Looks up an entrypoint by its directory.
    pub(crate) fn entrypoint(&self, path: &str) -> Option<&RenderedEntrypoint> {
        self.entrypoints().iter().find(|it| it.entrypoint == path)
    }

    /// Looks up a component of another revision in this one.
    pub(crate) fn counterpart(&self, entrypoint: &str, other: &Component) -> Option<&Component> {
        let mut components = self.entrypoint(entrypoint)?.components.iter();
        components.find(|own| own.key == other.key && own.home == other.home)
    }

    /// Returns the catalog, with the entries of the repository.
    pub(crate) fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    /// Returns a release that can be rendered again, unless its chart is unavailable.
    pub(crate) fn probe(
        &self,
        entrypoint: &RenderedEntrypoint,
        id: ComponentId,
    ) -> Option<Probe<'_>> {
        let path = &entrypoint.entrypoint;
        let probe = self.builds.0.0.release(path, id)?;
        let release = entrypoint.component(id)?;
        Some(probe.with_live(self.live_releases.get(path, &release.home, &release.key)))
    }

    /// Returns the snapshot's place among the shards, if one was requested.
    pub fn shard(&self) -> Option<&ShardInfo> {
        self.shard.as_deref()
    }

    /// Returns the redactor that everything printed or stored about this snapshot must pass.
    pub fn redactor(&self) -> &Arc<Redactor> {
        &self.contents.redactor
    }

    /// Returns the rendered repository, including its secrets.
    pub fn repository(&self) -> &Repository {
        &self.contents.repository
    }

    /// Returns the rendered entrypoints. Only a shard or the base of a comparison can have none.
    pub fn entrypoints(&self) -> &[RenderedEntrypoint] {
        &self.contents.repository.worlds
    }

    /// Returns the configuration that the snapshot was rendered with, without the `externals`,
    /// `repoSource` and `timing` of single entrypoints. The configuration of a graph has them.
    pub fn config(&self) -> &Config {
        &self.contents.configs.shared
    }

    pub(crate) fn configs(&self) -> &Configs {
        &self.contents.configs
    }

    /// Returns the diagnostics and derived dependencies of the cluster file, if one was rendered.
    pub fn packages(&self) -> &Packages {
        &self.contents.packages
    }

    /// Returns the source files that spans point into.
    pub fn source_map(&self) -> &SourceMap {
        &self.contents.repository.texts
    }

    /// Whether the caller selected the entrypoints, so that the repository may have others.
    pub fn is_partial(&self) -> bool {
        self.contents.is_partial
    }

    /// Returns the download and cache statistics, if the cache was enabled.
    pub fn fetch_statistics(&self) -> Option<&Statistics> {
        self.contents.fetch_statistics.as_ref()
    }

    /// Returns the notices about inputs that could not be loaded.
    pub(crate) fn notices(&self) -> &[Notice] {
        &self.contents.notices
    }

    /// Returns the unredacted remarks on fetches that succeeded in spite of a problem.
    pub(crate) fn fetch_notices(&self) -> &[EcoString] {
        &self.fetch_notices
    }

    pub(crate) fn cache(&self) -> &Results {
        &self.contents.cache
    }

    /// Formats a span as `file:line:column`.
    pub fn location(&self, span: Span) -> Option<String> {
        format_location(self.source_map(), span)
    }
}

/// Formats a span as `file:line:column`.
pub fn format_location(source_map: &SourceMap, span: Span) -> Option<String> {
    let at = source_map.location(span)?;
    Some(format!("{}:{}:{}", at.file, at.line, at.column))
}
