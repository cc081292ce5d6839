//! Lists the entrypoints of a repository without rendering them, so that a run can render a
//! subset and still account for the files of the others.

use std::collections::BTreeSet;
use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use model::{RenderedEntrypoint, Repository, Spec, Unreached};
use rustc_hash::FxHashSet;
use vfs::Tree;
use yaml::SourceMap;

use crate::Settings;
use crate::build::generate::FILE_NAMES;
use crate::entrypoint::Entrypoint;
use crate::entrypoint::discovery::Evidence;
use crate::heuristics::layout;
use crate::repository::build_inputs::BuildInputs;
use crate::repository::{evidence, unreached};
use crate::workspace::{Origin, Workspace};

/// The entrypoints that [`crate::render_with_args`] starts from.
pub struct Survey {
    entrypoints: Vec<Entrypoint>,
    requested: Vec<EcoString>,
    /// The repository's artifact, with a source map of its own. `None` if it is unreadable.
    documents: Option<Arc<Documents>>,
}

/// The files that a subset of the entrypoints accounts for.
#[derive(Default)]
#[non_exhaustive]
pub struct FileCoverage {
    /// The files that the builds of the subset may have read.
    pub built: BTreeSet<EcoString>,
    /// The kustomization files of kind Component among them.
    pub components: BTreeSet<EcoString>,
    /// The manifests that the subset does not read and no other entrypoint appears to read.
    pub unreached: Vec<Unreached>,
}

impl Survey {
    /// Finds the entrypoints of `settings` and those in `directories`, or else all.
    pub fn new(tree: &Tree, settings: &Settings, directories: &[EcoString]) -> Self {
        let workspace = Workspace::new(tree.clone(), SourceMap::new(), settings);
        let documents = workspace.repository().ok();
        let (entrypoints, requested) = Evidence::new(&workspace)
            .map(|it| it.discovery().resolve(&settings.entrypoints, directories))
            .unwrap_or_default();
        Survey {
            entrypoints,
            requested,
            documents,
        }
    }

    /// Returns the directories of the entrypoints, in the order of a render.
    pub fn paths(&self) -> Vec<EcoString> {
        let entrypoints = self.entrypoints.iter();
        entrypoints.map(|found| found.path.clone()).collect()
    }

    /// Returns the files that the kustomization files of an entrypoint lead to.
    #[doc(hidden)]
    pub fn files_of(&self, entrypoint: &str) -> Vec<EcoString> {
        let Some(documents) = &self.documents else {
            return Vec::new();
        };
        let mut inputs = BuildInputs::new(documents.clone());
        self.add_entrypoints(&mut inputs, |path| path == entrypoint);
        inputs.add_descendants_except(FxHashSet::default());
        inputs.origins().collect()
    }

    /// Whether rendering may show that a guessed entrypoint is part of another one. That never
    /// happens among the subdirectories of one directory.
    pub fn may_be_nested(&self) -> bool {
        let is_optional = |entrypoint: &Entrypoint| {
            !entrypoint.has_manifest() && !self.requested.contains(&entrypoint.path)
        };
        let parents: FxHashSet<_> = self
            .entrypoints
            .iter()
            .map(|entrypoint| layout::parent(&entrypoint.path))
            .collect();
        parents.len() > 1 && self.entrypoints.iter().any(is_optional)
    }

    /// Corrects the unreached manifests and the bootstrap facts of a render of some entrypoints.
    ///
    /// The files of the others are estimated from their kustomization files. The estimate lacks
    /// the directories whose path a patch or a template sets.
    pub fn complete(
        &self,
        tree: &Tree,
        settings: &Settings,
        repository: &mut Repository,
    ) -> FileCoverage {
        let Some(documents) = &self.documents else {
            return FileCoverage::default();
        };
        let own = &repository.worlds;
        let is_own = |path: &EcoString| own.iter().any(|rendered| rendered.entrypoint == *path);
        let searched: FxHashSet<EcoString> = own
            .iter()
            .flat_map(|rendered| &rendered.bootstrap_facts)
            .map(|fact| fact.file.clone())
            .collect();
        let workspace = Workspace::new(tree.clone(), repository.texts.clone(), settings);
        let mut inputs = self.estimate(documents, own, is_own);
        let reads = Reads {
            estimate: inputs.origins().collect(),
            unreached: own
                .iter()
                .flat_map(|rendered| &rendered.unreached)
                .flat_map(|group| &group.files)
                .map(|file| file.path.clone())
                .collect(),
            artifacts: self
                .entrypoints
                .iter()
                .filter(|found| is_own(&found.path))
                .filter_map(|found| root_artifact(&workspace, found))
                .collect(),
        };
        let mut coverage = built_files(documents, &reads, &repository.texts);
        self.add_entrypoints(&mut inputs, |path| !is_own(path));

        // Both searches assign files to the nearest entrypoint, so the others take part, empty.
        let mut rendered = std::mem::take(&mut repository.worlds);
        let mut is_rendered = Vec::new();
        let mut all: Vec<RenderedEntrypoint> = self
            .paths()
            .into_iter()
            .map(|entrypoint| {
                let index = rendered.iter().position(|own| own.entrypoint == entrypoint);
                is_rendered.push(index.is_some());
                let other = || RenderedEntrypoint {
                    entrypoint,
                    ..RenderedEntrypoint::default()
                };
                index.map_or_else(other, |index| rendered.remove(index))
            })
            .collect();
        let reached = inputs.origins().collect();
        evidence::record(
            tree,
            &repository.texts,
            &reached,
            settings.partial,
            &workspace.summaries,
            workspace.tenant.is_some(),
            &mut all,
        );
        if let (Ok(documents), false) = (workspace.repository(), settings.partial) {
            all.iter_mut().for_each(|each| each.unreached.clear());
            unreached::record(&documents, &[inputs], &mut all);
        }
        for (mut entrypoint, is_rendered) in all.into_iter().zip(is_rendered) {
            entrypoint
                .bootstrap_facts
                .retain(|fact| searched.contains(&fact.file));
            let mut unread = entrypoint.unreached.clone();
            retain_files(&mut unread, |file| reads.excludes(file));
            coverage.unreached.extend(unread);
            retain_files(&mut entrypoint.unreached, |file| {
                reads.unreached.contains(file)
            });
            if is_rendered {
                repository.worlds.push(entrypoint);
            }
        }
        coverage
    }

    /// Estimates the files that the Kustomizations of rendered entrypoints read.
    fn estimate(
        &self,
        documents: &Arc<Documents>,
        rendered: &[RenderedEntrypoint],
        is_rendered: impl Fn(&EcoString) -> bool,
    ) -> BuildInputs {
        let mut inputs = BuildInputs::new(documents.clone());
        for component in rendered.iter().flat_map(|rendered| &rendered.components) {
            if let (Spec::Kustomization(_), Some(object)) = (&component.spec, &component.object) {
                inputs.add_unresolved(&object.node);
            }
        }
        self.add_entrypoints(&mut inputs, is_rendered);
        inputs
    }

    fn add_entrypoints(&self, inputs: &mut BuildInputs, accept: impl Fn(&EcoString) -> bool) {
        for entrypoint in self.entrypoints.iter().filter(|found| accept(&found.path)) {
            inputs.add_directory(&entrypoint.path);
            for root in &entrypoint.bootstrap.other_roots {
                inputs.add_directory(&root.path);
            }
        }
        inputs.add_nested();
    }
}

/// The evidence for the files that the builds of a render read.
struct Reads {
    /// The files that their kustomization files name.
    estimate: FxHashSet<EcoString>,
    /// The manifests in their artifacts that they certainly do not read.
    unreached: FxHashSet<EcoString>,
    /// The artifacts of the roots.
    artifacts: Vec<Arc<Documents>>,
}

impl Reads {
    /// Whether the builds do not read a file, possibly because their sources ignore it.
    fn excludes(&self, file: &str) -> bool {
        self.unreached.contains(file)
            || !self.estimate.contains(file)
                && self
                    .artifacts
                    .iter()
                    .all(|artifact| artifact.probe(file).is_none())
    }
}

fn root_artifact(workspace: &Workspace<'_>, entrypoint: &Entrypoint) -> Option<Arc<Documents>> {
    let source = &entrypoint.bootstrap.source;
    let filtered = source
        .definition
        .as_ref()
        .filter(|_| source.directory.is_empty())
        .and_then(|definition| {
            workspace
                .documents(Origin::Repository, &definition.filter)
                .ok()
        });
    filtered.or_else(|| workspace.repository().ok())
}

fn retain_files(groups: &mut Vec<Unreached>, accept: impl Fn(&str) -> bool) {
    groups.retain_mut(|group| {
        group.files.retain(|file| accept(&file.path));
        !group.files.is_empty()
    });
}

/// Lists the files of a render that can contain patches or image entries, except those that its
/// builds certainly did not read.
fn built_files(documents: &Documents, reads: &Reads, source_map: &SourceMap) -> FileCoverage {
    let mut coverage = FileCoverage::default();
    for file in source_map.files() {
        if reads.excludes(&file.name) || documents.probe(&file.name).is_none() {
            continue;
        }

        let name = file.name.rsplit('/').next().unwrap_or_default();
        let is_kustomization = FILE_NAMES.contains(&name);
        let is_component = is_kustomization
            && documents
                .kustomization(&file.name)
                .is_ok_and(|parsed| parsed.component);

        // A Component without resources is never listed as unreached.
        if is_component && !reads.estimate.contains(&file.name) {
            continue;
        }

        if is_component {
            coverage.components.insert(file.name.clone());
        }

        if is_kustomization
            || ["patches", "images"]
                .iter()
                .any(|key| file.text.contains(key))
        {
            coverage.built.insert(file.name.clone());
        }
    }

    coverage
}
