//! Gathers the evidence for entrypoints, and selects those at or in a directory.

use std::sync::{Arc, OnceLock};

use ecow::EcoString;
use kustomize::Documents;
use rustc_hash::FxHashSet;

use crate::entrypoint::by_hand::{self, ManualRoots};
use crate::entrypoint::candidates::{self, Candidate};
use crate::entrypoint::file_graph::{FileGraph, Link};
use crate::entrypoint::own_repository::path_of;
use crate::entrypoint::scan::{Scan, SyncConfig, yaml_files};
use crate::entrypoint::{
    BootstrapOrigin, Entrypoint, instances, namespace, overlays, provisioned, reading, siblings,
    sourceignore,
};
use crate::heuristics::layout;
use crate::repository::provisioning::Provisioning;
use crate::repository::provisioning::imports::Import;
use crate::repository::provisioning::roots::RootGroup;
use crate::workspace::Workspace;

/// The manifests and commands that indicate the entrypoints of a repository.
pub(crate) struct Evidence {
    pub provisioning: Provisioning,
    documents: Arc<Documents>,
    scan: Scan,
    excluded: Vec<SyncConfig>,
    /// Sorted by path.
    candidates: OnceLock<Vec<Candidate>>,
    /// The clusters of the whole repository, sorted by path.
    clusters: OnceLock<Vec<Entrypoint>>,
}

impl Evidence {
    /// Scans the repository's default artifact and the files that sources add to it. Returns
    /// `None` if the repository is unreadable.
    pub fn new(workspace: &Workspace<'_>) -> Option<Self> {
        let artifact = workspace.repository().ok()?;
        let (provisioning, (documents, scan, excluded)) = rayon::join(
            || Provisioning::search(workspace.checkout(), &artifact, &workspace.summaries),
            || {
                let documents = sourceignore::with_reincluded_files(workspace);
                let documents = documents.unwrap_or_else(|| artifact.clone());
                let scan = Scan::new(workspace, &documents, &yaml_files(&documents));
                let excluded = sourceignore::excluded_syncs(workspace, &documents, &scan);
                (documents, scan, excluded)
            },
        );

        Some(Evidence {
            provisioning,
            documents,
            scan,
            excluded,
            candidates: OnceLock::new(),
            clusters: OnceLock::new(),
        })
    }

    pub fn discovery(&self) -> Discovery<'_> {
        let graph = FileGraph::new(&self.documents, &self.scan);
        let groups = &self.provisioning.roots;
        let collect = || candidates::collect(&graph, groups, &self.excluded);
        Discovery {
            candidates: self.candidates.get_or_init(collect),
            graph,
            groups,
            imports: &self.provisioning.imports,
            clusters: &self.clusters,
            configured_roots: &[],
        }
    }
}

/// The possible entrypoints of a repository.
pub(crate) struct Discovery<'a> {
    pub(super) graph: FileGraph<'a>,
    groups: &'a [RootGroup],
    imports: &'a [Import],
    candidates: &'a [Candidate],
    clusters: &'a OnceLock<Vec<Entrypoint>>,
    /// The files that the configuration names as the roots of each entrypoint.
    pub configured_roots: &'a [(EcoString, Vec<EcoString>)],
}

impl Discovery<'_> {
    /// Returns the entrypoints at `paths` and in `directories`, or all if both are empty. Also
    /// returns the paths of those that were named explicitly.
    pub fn resolve(
        &self,
        paths: &[EcoString],
        directories: &[EcoString],
    ) -> (Vec<Entrypoint>, Vec<EcoString>) {
        let mut found: Vec<Entrypoint> = paths.iter().map(|path| self.at(path)).collect();
        let named = found
            .iter()
            .map(|entrypoint| &entrypoint.path)
            .chain(directories)
            .cloned()
            .collect();

        for directory in directories {
            found.extend(
                self.below(directory)
                    .unwrap_or_else(|| vec![self.at(directory)]),
            );
        }

        if found.is_empty() {
            found = self.clusters().to_vec();
        }

        let mut seen = FxHashSet::default();
        found.retain(|entrypoint| seen.insert(entrypoint.path.clone()));
        self.attach_other_roots(&mut found);
        self.complete_roots(&mut found);

        for entrypoint in found.iter_mut().filter(|one| one.is_implied()) {
            entrypoint.bootstrap.import = self.import_of(&entrypoint.path).cloned();
        }

        (found, named)
    }

    /// Finds the manifests and siblings of roots that are applied by hand, and missing namespaces.
    fn complete_roots(&self, entrypoints: &mut [Entrypoint]) {
        let manual = ManualRoots::new(&self.graph);
        for entrypoint in entrypoints.iter_mut() {
            overlays::patch_unlisted_root(&self.graph, entrypoint);
            namespace::settle_root(&self.graph, entrypoint);
            match self.configured_files(&entrypoint.path) {
                [] => manual.adopt(entrypoint),
                files => by_hand::configure(&self.graph, entrypoint, files),
            }
        }

        // Siblings come from the whole repository, so that a shard finds the same ones.
        let mut open: Vec<_> = entrypoints
            .iter_mut()
            .filter(|one| siblings::may_have_siblings(one))
            .filter(|one| self.configured_files(&one.path).is_empty())
            .collect();
        if !open.is_empty() {
            let mut all = self.clusters().to_vec();
            all.iter_mut().for_each(|other| manual.adopt(other));
            siblings::attach(&self.graph, &mut open, &all);
        }
    }

    fn configured_files(&self, entrypoint: &str) -> &[EcoString] {
        let mut all = self.configured_roots.iter();
        let own = all.find(|(path, _)| path == entrypoint);
        own.map_or(&[], |(_, files)| files)
    }

    /// Whether a manifest defines a root for a directory.
    pub(super) fn is_declared(&self, path: &str) -> bool {
        self.candidate(path).is_some_and(Candidate::is_defined)
    }

    fn candidate(&self, path: &str) -> Option<&Candidate> {
        let index = self
            .candidates
            .binary_search_by(|one| one.path().as_str().cmp(path));
        self.candidates.get(index.ok()?)
    }

    fn clusters(&self) -> &[Entrypoint] {
        self.clusters.get_or_init(|| self.choose(""))
    }

    fn cluster(&self, path: &str) -> Option<&Entrypoint> {
        let index = self
            .clusters()
            .binary_search_by(|one| one.path.as_str().cmp(path));
        self.clusters().get(index.ok()?)
    }

    /// Returns the entrypoint at a path, with the same bootstrap as if it had been discovered.
    fn at(&self, path: &str) -> Entrypoint {
        // A path outside the repository is later reported as missing.
        let path = vfs::normalize(path).unwrap_or_else(|_| path.into());
        if let Some(cluster) = self.cluster(&path) {
            return cluster.clone();
        }
        let Some(candidate) = self.candidate(&path).filter(|one| one.is_defined()) else {
            return Entrypoint::implied(path);
        };
        let mut entrypoint = candidate.entrypoint.clone();

        // Either root of a cluster stands for both.
        let mut hosts = self.clusters().iter().filter(|cluster| {
            instances::is_instance(candidate) && cluster.directories().any(|root| root == path)
        });
        if let Some(host) = hosts.next().and_then(|host| self.candidate(&host.path)) {
            instances::join(&mut entrypoint, host);
        }

        entrypoint
    }

    /// Returns the documented Kustomization that applies a directory, or one of its peers, after
    /// a Kustomization that this repository does not define.
    fn import_of(&self, path: &str) -> Option<&Import> {
        let manifests = &self.graph.scan.kustomizations;
        let is_foreign =
            |name: &EcoString| manifests.iter().all(|it| it.object.identity.name != *name);
        self.imports.iter().find(|import| {
            (import.path == path || layout::are_peers(&import.path, path))
                && layout::is_directory(self.graph.documents.tree(), "", &import.path)
                && import.depends_on.iter().any(is_foreign)
        })
    }

    /// Returns the clusters in `scope`. Fixtures count only if there is nothing else.
    fn choose(&self, scope: &str) -> Vec<Entrypoint> {
        let tree = self.graph.documents.tree();
        let inside = self
            .candidates
            .iter()
            .filter(|one| layout::contains(scope, one.path()));
        let (fixtures, others): (Vec<_>, Vec<_>) = inside
            .cloned()
            .partition(|one| layout::is_fixture(tree, scope, one.path()));
        reading::choose(
            &self.graph,
            if others.is_empty() { fixtures } else { others },
        )
    }

    /// Returns the entrypoints below a requested directory, or `None` if it is one itself.
    fn below(&self, directory: &str) -> Option<Vec<Entrypoint>> {
        if directory.is_empty() {
            return Some(self.clusters().to_vec()).filter(|found| !found.is_empty());
        }

        if self.is_declared(directory)
            || self.cluster(directory).is_some()
            || self.graph.kustomization_file(directory).is_some()
        {
            return None;
        }

        let found = self.choose(directory).into_iter();
        let found: Vec<_> = found
            .map(|one| self.cluster(&one.path).cloned().unwrap_or(one))
            .collect();
        if found.is_empty() || found.iter().any(|entrypoint| entrypoint.path == directory) {
            return None;
        }

        // Guesses may be parts of one cluster, unless applying them together would conflict.
        let mut seen = FxHashSet::default();
        let mut manifests = self
            .graph
            .scan
            .kustomizations
            .iter()
            .filter(|manifest| layout::contains(directory, &manifest.file));
        let conflicts = manifests.any(|manifest| {
            !seen.insert(&manifest.object.identity)
                || path_of(manifest).is_some_and(|path| layout::contains(directory, &path))
        });

        let is_cluster = |entrypoint: &Entrypoint| {
            !entrypoint.is_implied()
                || self.is_declared(&entrypoint.path)
                || layout::parent(&entrypoint.path).ends_with("clusters")
        };
        (conflicts || found.iter().any(is_cluster)).then_some(found)
    }

    /// Adds the roots that commands create in bootstrapped clusters, unless the cluster applies
    /// their directory already.
    fn attach_other_roots(&self, entrypoints: &mut [Entrypoint]) {
        let tree = self.graph.documents.tree();
        let is_open = |one: &&mut Entrypoint| one.bootstrap.origin != BootstrapOrigin::Provisioned;
        for entrypoint in entrypoints.iter_mut().filter(is_open) {
            let mut roots =
                provisioned::other_roots(tree, self.groups, entrypoint, self.clusters());
            if !roots.is_empty() {
                let used = self.graph.reach(entrypoint.directories(), Link::Uses);
                roots.retain(|root| !used.contains(&self.graph.id(&root.path)));
                entrypoint.bootstrap.other_roots.extend(roots);
            }
        }
    }
}
