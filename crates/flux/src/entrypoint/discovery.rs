//! Combines the evidence for entrypoints, and selects those in a directory.

use std::cell::OnceCell;
use std::sync::Arc;

use ecow::EcoString;
use kustomize::Documents;
use model::Object;
use rustc_hash::FxHashSet;

use crate::entrypoint::own_repository::{OwnRepository, path_of};
use crate::entrypoint::scan::{Manifest, Scan, yaml_files};
use crate::entrypoint::{
    BootstrapOrigin, Entrypoint, entrypoint_at, implied, overlays, provisioned, roots,
    sibling_clusters,
};
use crate::layout;
use crate::provisioning::roots::RootGroup;
use crate::source::definition::{FileFilter, IgnoreRules, SourceDefinition};
use crate::workspace::{Origin, Workspace};

/// The evidence for the entrypoints of a repository.
pub(crate) struct Discovery<'a> {
    documents: Arc<Documents>,
    scan: Scan,
    groups: &'a [RootGroup],
    /// Entrypoints inferred from the Kustomizations that no other one applies.
    inferred: OnceCell<Vec<Entrypoint>>,
}

impl<'a> Discovery<'a> {
    /// Scans the repository's default `artifact` and the files that sources add to it.
    pub fn new(
        workspace: &Workspace<'_>,
        artifact: Arc<Documents>,
        groups: &'a [RootGroup],
    ) -> Self {
        let documents = with_reincluded_files(workspace).unwrap_or(artifact);
        Discovery {
            scan: Scan::new(&documents, &|url| workspace.is_repo_url(url)),
            documents,
            groups,
            inferred: OnceCell::new(),
        }
    }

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
            found = self.all("");
        }
        let mut seen = FxHashSet::default();
        found.retain(|entrypoint| seen.insert(entrypoint.path.clone()));
        self.attach_other_roots(&mut found);
        (found, named)
    }

    /// Returns the entrypoint at a path, with the same bootstrap as if it had been discovered.
    fn at(&self, path: &str) -> Entrypoint {
        // A path outside the repository is later reported as missing.
        let path = vfs::normalize(path).unwrap_or_else(|_| path.into());
        let entrypoint = entrypoint_at(&self.scan, path);
        if !entrypoint.is_implied() {
            return entrypoint;
        }
        let self_applied = self
            .inferred()
            .iter()
            .filter(|root| !root.is_implied())
            .cloned();
        let mut known = self_applied.chain(self.all(""));
        known
            .find(|known| known.path == entrypoint.path)
            .unwrap_or(entrypoint)
    }

    /// Returns the entrypoints in `scope`. Fixtures count only if there is nothing else.
    fn all(&self, scope: &str) -> Vec<Entrypoint> {
        let tree = self.documents.tree();
        let found = self.select(&|path| {
            layout::contains(scope, path) && !layout::is_fixture(tree, scope, path)
        });
        match found.is_empty() {
            true => self.select(&|path| layout::contains(scope, path)),
            false => found,
        }
    }

    /// Returns the entrypoints below a requested directory, or `None` if it is one itself.
    fn below(&self, directory: &str) -> Option<Vec<Entrypoint>> {
        if directory.is_empty() {
            return Some(self.all("")).filter(|found| !found.is_empty());
        }
        if !self.at(directory).is_implied()
            || overlays::kustomization(&self.documents, directory).is_some()
        {
            return None;
        }
        let found = self.all(directory);
        if found.is_empty() || found.iter().any(|entrypoint| entrypoint.path == directory) {
            return None;
        }
        // Guesses may be parts of one cluster, unless applying them together would conflict.
        let mut seen = FxHashSet::default();
        let conflicts = self.manifests_in(directory).any(|manifest| {
            !seen.insert(&manifest.object.identity)
                || path_of(manifest).is_some_and(|path| layout::contains(directory, &path))
        });
        let bootstrapped = self.scan.paths();
        let is_cluster = |entrypoint: &Entrypoint| {
            !entrypoint.is_implied()
                || bootstrapped.contains(&entrypoint.path)
                || layout::parent(&entrypoint.path).ends_with("clusters")
        };
        (conflicts || found.iter().any(is_cluster)).then_some(found)
    }

    /// Adds the roots that scripts create in bootstrapped clusters.
    fn attach_other_roots(&self, entrypoints: &mut [Entrypoint]) {
        if self.groups.is_empty() {
            return;
        }
        let clusters: Vec<EcoString> = self
            .all("")
            .into_iter()
            .map(|entrypoint| entrypoint.path)
            .collect();
        for entrypoint in entrypoints {
            if entrypoint.bootstrap.origin != BootstrapOrigin::Provisioned {
                provisioned::attach(self.documents.tree(), self.groups, entrypoint, &clusters);
            }
        }
    }

    fn inferred(&self) -> &[Entrypoint] {
        self.inferred
            .get_or_init(|| roots::find(&self.documents, &self.scan))
    }

    fn manifests_in(&self, directory: &str) -> impl Iterator<Item = &Manifest> {
        self.scan
            .kustomizations
            .iter()
            .filter(move |manifest| layout::contains(directory, &manifest.file))
    }

    /// Returns the entrypoints with the best evidence among the accepted paths.
    fn select(&self, accept: &dyn Fn(&str) -> bool) -> Vec<Entrypoint> {
        let mut paths = self.scan.paths();
        paths.retain(|path| accept(path) && layout::is_directory(self.documents.tree(), "", path));
        let mut found: Vec<Entrypoint> = paths
            .into_iter()
            .map(|path| entrypoint_at(&self.scan, path))
            .collect();
        let inferred = self
            .inferred()
            .iter()
            .filter(|root| accept(&root.path))
            .cloned();
        let (mut guesses, self_applied): (Vec<_>, Vec<_>) =
            inferred.partition(Entrypoint::is_implied);
        found.extend(self_applied);
        if found.is_empty() {
            found = self.provisioned();
            found.retain(|entrypoint| accept(&entrypoint.path));
            // Manifests that apply the same directory are another way to install that cluster.
            guesses.retain(|guess| {
                let mut applied = self.manifests_in(&guess.path).filter_map(path_of);
                !applied.any(|path| found.iter().any(|known| known.path == path))
            });
        } else {
            sibling_clusters::retain(&mut guesses, &found, &self.scan.kustomizations);
        }
        found.extend(guesses);
        found.sort_by(|a, b| a.path.cmp(&b.path));
        found.dedup_by(|a, b| a.path == b.path);
        found
    }

    fn provisioned(&self) -> Vec<Entrypoint> {
        if self.groups.is_empty() {
            return Vec::new();
        }
        let primary =
            OwnRepository::new(&self.documents, &self.scan, &self.scan.kustomizations).primary;
        let source = primary
            .filter(|key| !key.namespace.is_empty())
            .unwrap_or_else(|| implied(&EcoString::new()).source.key);
        self.groups
            .iter()
            .flat_map(|group| provisioned::entrypoints(self.documents.tree(), group, &source))
            .collect()
    }
}

/// Returns the repository with the files that `.sourceignore` excludes and the `spec.ignore` of a
/// source includes again, if there are such rules.
fn with_reincluded_files(workspace: &Workspace<'_>) -> Option<Arc<Documents>> {
    workspace.repository_file(".sourceignore")?;
    let unfiltered = FileFilter {
        rules: IgnoreRules::None,
        ..FileFilter::default()
    };
    let checkout = workspace.documents(Origin::Repository, &unfiltered).ok()?;
    let artifact = workspace.repository().ok()?;
    let mut rules = Vec::new();
    for file in yaml_files(&checkout) {
        let documents = if artifact.probe(&file).is_some() {
            &artifact
        } else {
            &checkout
        };
        let Ok(bytes) = documents.utf8_bytes(&file) else {
            continue;
        };
        if ["  ignore: ", "kind: GitRepository"]
            .iter()
            .any(|text| memchr::memmem::find(&bytes, text.as_bytes()).is_none())
        {
            continue;
        }
        let Ok(nodes) = documents.objects(&file) else {
            continue;
        };
        let objects = nodes.iter().cloned().filter_map(Object::new);
        for ignore in
            objects.filter_map(|object| SourceDefinition::read(&Arc::new(object))?.filter.ignore)
        {
            rules.extend(
                ignore
                    .lines()
                    .filter(|rule| rule.starts_with('!'))
                    .map(str::to_owned),
            );
        }
    }
    if rules.is_empty() {
        return None;
    }
    let filter = FileFilter {
        ignore: Some(rules.join("\n").into()),
        ..FileFilter::default()
    };
    workspace.documents(Origin::Repository, &filter).ok()
}
