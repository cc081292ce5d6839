//! Decides which files of the repository each component or left-out cluster may read.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use ecow::{EcoString, eco_format};
use flux::internal::{Address, ComponentFiles, Listings, Publication, publications};
use flux::{Settings, Survey};
use model::{Artifact, Component, Problem, RenderedEntrypoint, State};
use vfs::Kind;

use super::readers::{Obstacle, Reach, Reader, Unrendered};
use crate::render::settings;
use crate::{Project, RenderOptions, Snapshot};

/// Finds the readers of the files of a project, which `snapshot` has rendered.
pub(crate) fn unrendered_readers(project: &Project, snapshot: &Snapshot) -> Unrendered {
    let mut search = Search {
        project,
        snapshot,
        publications: OnceCell::new(),
        found: Unrendered::new(project.tree(), snapshot.entrypoints()),
    };
    for rendered in snapshot.entrypoints() {
        if snapshot.packages().file.is_some() {
            search.cluster_file(rendered);
            continue;
        }
        for (id, component) in rendered.iter() {
            if let Some(files) = snapshot.files(&rendered.entrypoint, id) {
                search.component(rendered, component, files);
            }
        }
    }
    search.left_out_clusters();
    search.found
}

struct Search<'a> {
    project: &'a Project,
    snapshot: &'a Snapshot,
    publications: OnceCell<Vec<Publication>>,
    found: Unrendered,
}

/// Returns a component as a reader, if it is not fully rendered.
fn unrendered(rendered: &RenderedEntrypoint, component: &Component) -> Option<Reader> {
    let (reason, obstacle) = match &component.state {
        State::Rendered(_) => return None,
        State::Failed(_) => (super::BUILD_FAILS.into(), Obstacle::Failure),
        State::Partial(_, reason) | State::Opaque(reason) => (reason.clone(), Obstacle::Unrendered),
    };
    Some(Reader {
        entrypoint: rendered.entrypoint.clone(),
        component: Some(component.key.clone()),
        reason,
        obstacle,
    })
}

/// Whether a path says something about its source. Every source has a root directory.
fn has_own_path(component: &Component) -> bool {
    component
        .path()
        .is_none_or(|path| !path.trim_matches(['.', '/']).is_empty())
}

impl Search<'_> {
    fn cluster_file(&mut self, rendered: &RenderedEntrypoint) {
        let packages = self.snapshot.packages();
        let read = packages.read.iter().cloned();
        let root = rendered.components.first();
        let Some(mut reader) = root.and_then(|root| unrendered(rendered, root)) else {
            return self.found.add_rendered(&rendered.entrypoint, read);
        };
        reader.reason = super::compile_failure(packages);
        self.found.add(reader).lists(read, true);
        self.found.reaches(Reach::Deployable);
    }

    fn component(
        &mut self,
        rendered: &RenderedEntrypoint,
        component: &Component,
        files: &ComponentFiles,
    ) {
        let address = files.source.as_ref();
        let root = address.and_then(|it| it.directory.as_ref());
        let replacement = self.override_of(component);
        let in_repository = |path: EcoString| match &replacement {
            None => Some(path),
            Some(None) => None,
            // A committed override is read from the tree, and has full paths already.
            Some(Some(directory)) if path.starts_with(&format!("{directory}/")) => Some(path),
            Some(Some(directory)) => vfs::join(directory, &path).ok(),
        };
        let reader = unrendered(rendered, component);
        match reader.clone() {
            None => (self.found)
                .add_rendered(&rendered.entrypoint, files.read().filter_map(in_repository)),
            Some(reader) if files.has_record() => {
                let source_map = self.snapshot.source_map();
                let objects = component.objects().iter();
                let built = objects.filter_map(|it| Some(source_map.location(it.node.span)?.file));
                let built = Vec::from_iter(built.collect::<BTreeSet<_>>());
                let tree = self.project.tree();
                // A directory stands for all of its files, which is right only for a submodule.
                let probed = files.probed().filter(|path| {
                    tree.probe(path) != Some(Kind::Directory)
                        || vfs::internal::is_unread_submodule(tree, path)
                });
                let paths = files
                    .read()
                    .chain(probed)
                    .chain(Listings::of_unfinished(files, &built));
                self.found
                    .add(reader)
                    .lists(paths.filter_map(in_repository), true);
                // The part that failed may define Kustomizations, which go on reconciling.
                let is_cut = |it: &Problem| {
                    matches!(it, Problem::Build { .. } | Problem::PathMissing { .. })
                };
                match component.state {
                    _ if root.is_none() || component.path().is_none() => {}
                    State::Failed(_) if component.problems.iter().any(is_cut) => {
                        self.found.reaches(Reach::Deployable)
                    }
                    // So may a submodule.
                    _ if files
                        .probed()
                        .any(|it| vfs::internal::is_unread_submodule(tree, &it)) =>
                    {
                        self.found.reaches(Reach::Unexplained);
                    }
                    _ => {}
                }
            }
            Some(reader) => self.unbuilt(
                rendered,
                component,
                files,
                reader,
                root.or(replacement.iter().flatten().next()),
            ),
        }
        if root.is_none() && replacement.is_none() {
            self.published(rendered, component, files);
        }
    }

    /// Adds a component whose build was not started. `root` is the directory of its artifact, if
    /// its source is this repository.
    fn unbuilt(
        &mut self,
        rendered: &RenderedEntrypoint,
        component: &Component,
        files: &ComponentFiles,
        reader: Reader,
        root: Option<&EcoString>,
    ) {
        let found = self.found.add(reader);
        if root.is_some() || has_own_path(component) {
            let listed = found.listings.of_unbuilt(files, root.map_or("", |it| it));
            found.lists(listed, root.is_some());
        }
        for path in &files.ingredients.copied {
            found.lists(found.files_at(path), true);
        }
        let is_generated = rendered.sources.iter().any(|(key, artifact, ..)| {
            component.source.as_ref() == Some(key)
                && (*artifact == Artifact::Generated || key.kind == "ExternalArtifact")
        });
        let has_unknown = |text: &str| yaml::unknown::contains(text) || text.contains("${");
        let has_unknown_url = files.source.as_ref().is_some_and(|it| has_unknown(&it.url));
        match component.path() {
            _ if is_generated => found.reaches(Reach::Deployable),
            Some(path) if root.is_some() && has_unknown(path) => found.reaches(Reach::Deployable),
            Some(_) if root.is_none() && has_unknown_url => found.reaches(Reach::Deployable),
            // A released version is another project's, and not a list of this cluster's Kustomizations.
            Some(_) if files.source.as_ref().is_some_and(Address::is_pinned) => {}
            Some(_) if root.is_none() => found.reaches(Reach::Unexplained),
            None if component.field(&["spec", "resourcesTemplate"]).is_some() => {
                found.reaches(Reach::Deployable)
            }
            None if component.resource_set().is_some() => found.reaches(Reach::Unexplained),
            _ => {}
        }
    }

    /// Adds a component whose source may be built from this repository. The artifact in the
    /// registry does not have the change, even if it is available.
    fn published(
        &mut self,
        rendered: &RenderedEntrypoint,
        component: &Component,
        files: &ComponentFiles,
    ) {
        let Some(source) = &component.source else {
            return;
        };
        let reader = |reason| Reader {
            entrypoint: rendered.entrypoint.clone(),
            component: Some(component.key.clone()),
            reason,
            obstacle: Obstacle::Published,
        };
        if let Some(chart) = files.floating_chart() {
            let reason =
                eco_format!("it installs the newest `{chart}` that is published in `{source}`");
            return self
                .found
                .add(reader(reason))
                .reaches(Reach::Chart(chart.into()));
        }
        let Some(address) = &files.source else {
            return;
        };
        if component.path().is_none() || source.kind == "GitRepository" || address.is_pinned() {
            return;
        }
        let all = self
            .publications
            .get_or_init(|| publications(self.project.tree()));
        let mut matching = all
            .iter()
            .filter(|it| it.may_provide(&source.kind, address))
            .peekable();
        if matching.peek().is_none() && component.is_rendered() && has_own_path(component) {
            let found = self.found.add(reader(eco_format!(
                "`{source}` may be built from this repository"
            )));
            found.lists(found.listings.of_unbuilt(files, ""), false);
        }
        for publication in matching {
            let verb = if publication.is_specific() {
                "builds"
            } else {
                "may build"
            };
            let reason = eco_format!(
                "`{}` {verb} `{source}` from this repository",
                publication.file
            );
            let found = self.found.add(reader(reason));
            match &publication.directory {
                Some(root) => found.lists(
                    found.listings.of_unbuilt(files, root),
                    publication.is_specific(),
                ),
                None => found.reaches(Reach::Deployable),
            }
        }
    }

    /// Returns the directory that replaces the source of a component, or `Some(None)` if that is
    /// outside the repository.
    fn override_of(&self, component: &Component) -> Option<Option<EcoString>> {
        let key = component.source.as_ref()?;
        let mut overrides = self.project.config().sources.overrides.iter();
        let entry = overrides.find(|it| {
            key.kind == it.kind.as_str() && key.name == it.name && key.namespace == it.namespace
        })?;
        let is_relative = std::path::Path::new(&entry.path).is_relative();
        Some(vfs::normalize(&entry.path).ok().filter(|_| is_relative))
    }

    /// Adds the clusters of the repository that the configuration or the command line leaves out.
    fn left_out_clusters(&mut self) {
        let (project, snapshot) = (self.project, self.snapshot);
        let entries = project.config().entrypoints.iter();
        let configured: Vec<_> = entries
            .filter_map(|it| settings::directory(project.tree(), &it.path))
            .collect();
        if configured.is_empty() && !snapshot.is_partial() {
            return;
        }
        let settings = Settings {
            entrypoints: configured.clone(),
            repo_urls: project.repository_urls(&RenderOptions::default()),
            ..Settings::from_config(project.config())
        };
        // The root directory adds the entrypoints that are discovered.
        let survey =
            crate::pool::install(|| Survey::new(project.tree(), &settings, &[EcoString::new()]));
        for entrypoint in survey.paths() {
            let is_in_shard = snapshot
                .shard()
                .is_some_and(|it| it.entrypoints.contains(&entrypoint));
            // A directory that a rendered build reads is part of that cluster.
            let is_rendered = snapshot.entrypoint(&entrypoint).is_some()
                || !configured.contains(&entrypoint)
                    && (entrypoint.is_empty() || self.is_part_of_cluster(&entrypoint));
            if is_in_shard || is_rendered {
                continue;
            }
            let (reason, obstacle) = if configured.is_empty() || configured.contains(&entrypoint) {
                ("the command line leaves it out", Obstacle::CommandLine)
            } else {
                (
                    "`entrypoints` in the configuration leaves it out",
                    Obstacle::Configuration,
                )
            };
            let files = survey.files_of(&entrypoint);
            let reader = Reader {
                entrypoint,
                component: None,
                reason: reason.into(),
                obstacle,
            };
            self.found.add(reader).lists(files, true);
            // A patch or a template can set a path that its kustomization files do not show.
            self.found.reaches(Reach::Deployable);
        }
    }

    fn is_part_of_cluster(&self, directory: &str) -> bool {
        let entries = self.project.tree().list(directory).unwrap_or_default();
        let mut paths = entries.iter().flat_map(|it| vfs::join(directory, &it.name));
        paths.any(|path| self.found.is_rendered(&path))
    }
}
