//! Collects every directory that may be the root of a cluster, with the evidence for it.

use std::collections::{BTreeMap, BTreeSet};

use ecow::{EcoString, eco_format};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::entrypoint::file_graph::{FileGraph, Link};
use crate::entrypoint::roots::{self, Unapplied};
use crate::entrypoint::scan::{Manifest, SyncConfig};
use crate::entrypoint::{
    BootstrapOrigin, Entrypoint, add_ons, implied, overlays, pair, patched, provisioned,
    self_applied, source_of, variables,
};
use crate::heuristics::layout::{self, is_cluster_directory, parent};
use crate::objects::spec::component_key;
use crate::repository::build_inputs::is_yaml;
use crate::repository::provisioning::roots::RootGroup;

/// The strength of the evidence for a root, strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// A `gotk-sync.yaml` or FluxInstance defines it.
    Bootstrapped,
    /// A Kustomization applies its own directory.
    SelfApplied,
    /// A command, or a manifest that is applied by hand, names the directory.
    Named,
    /// The directory has the path and the content of a cluster.
    Conventional,
    /// The directory has Kustomizations that no other one applies.
    Unapplied,
    /// A Kustomization applies its own directory, which is only a part of a cluster.
    AddOn,
}

/// A possible root.
#[derive(Clone)]
pub(super) struct Candidate {
    pub entrypoint: Entrypoint,
    pub rank: Rank,
    /// The manifest that defines the root, if one does.
    pub definition: Option<EcoString>,
}

impl Candidate {
    fn new(entrypoint: Entrypoint, rank: Rank) -> Self {
        Candidate {
            entrypoint,
            rank,
            definition: None,
        }
    }

    fn implied(path: EcoString, rank: Rank) -> Self {
        Self::new(Entrypoint::implied(path), rank)
    }

    pub fn path(&self) -> &EcoString {
        &self.entrypoint.path
    }

    /// Whether a manifest shows that the directory is a root.
    pub fn is_declared(&self) -> bool {
        self.rank <= Rank::SelfApplied
    }

    /// Whether a manifest applies the directory, as a cluster or as a part of one.
    pub fn is_defined(&self) -> bool {
        self.is_declared() || self.rank == Rank::AddOn
    }
}

/// Returns the best candidate of each directory, sorted by path. `excluded` are the bootstraps of
/// directories that the artifact lacks.
pub(super) fn collect(
    graph: &FileGraph<'_>,
    groups: &[RootGroup],
    excluded: &[SyncConfig],
) -> Vec<Candidate> {
    let mut found = bootstrapped(graph, excluded);
    let (manifests, patched) = patched::split(graph.documents, &graph.scan.kustomizations);
    found.extend(
        patched
            .into_iter()
            .map(|root| Candidate::new(root, Rank::SelfApplied)),
    );
    found.extend(unapplied(graph, &manifests));
    demote_add_ons(graph, &mut found);

    found.extend(commanded(graph, groups, &found));
    found.extend(peers(graph, &found));
    found.extend(conventional(graph, &found));
    found.sort_by_key(|one| {
        let strength = (!one.is_defined(), one.rank, one.entrypoint.is_implied());
        (one.path().clone(), strength)
    });
    found.dedup_by(|a, b| a.path() == b.path());
    found
}

/// Ranks the self-applied roots that are no clusters last, so that they hide no other candidate.
fn demote_add_ons(graph: &FileGraph<'_>, candidates: &mut [Candidate]) {
    let sources = candidates
        .iter()
        .map(|one| &one.entrypoint.bootstrap.source);
    let defined: FxHashSet<_> = sources
        .filter(|source| source.definition.is_some())
        .map(|source| source.key.clone())
        .collect();
    for candidate in candidates {
        if candidate.rank == Rank::SelfApplied
            && add_ons::is_add_on(graph, &candidate.entrypoint, |key| defined.contains(key))
        {
            candidate.rank = Rank::AddOn;
            candidate.entrypoint.bootstrap.is_add_on = true;
        }
    }
}

fn bootstrapped(graph: &FileGraph<'_>, excluded: &[SyncConfig]) -> Vec<Candidate> {
    let exists = |sync: &&SyncConfig| {
        sync.repository_path()
            .is_some_and(|path| layout::is_directory(graph.documents.tree(), "", &path))
    };
    let syncs = graph.scan.syncs.iter().filter(exists).chain(excluded);
    let mut found: Vec<Candidate> = syncs
        .filter_map(|sync| {
            Some(Candidate {
                entrypoint: Entrypoint {
                    path: sync.repository_path()?,
                    bootstrap: sync.bootstrap(),
                },
                rank: Rank::Bootstrapped,
                definition: Some(sync.file.clone()),
            })
        })
        .collect();

    // Among several definitions, the one inside the directory wins.
    found.sort_by_key(|one| {
        !one.definition
            .iter()
            .any(|file| layout::contains(one.path(), file))
    });

    let placeholders = graph.scan.placeholders.iter().cloned();
    found.extend(placeholders.map(|path| Candidate::implied(path, Rank::Bootstrapped)));
    found
}

/// Returns the roots that the Kustomizations without a parent indicate.
fn unapplied(graph: &FileGraph<'_>, manifests: &[Manifest]) -> Vec<Candidate> {
    let mut found = Vec::new();
    let mut directories: BTreeMap<EcoString, Vec<Unapplied<'_>>> = BTreeMap::new();
    let (mut builds, mut awaits) = (FxHashMap::default(), FxHashMap::default());
    let mut expansions = FxHashMap::default();
    for root in roots::find(graph, manifests) {
        let shared = self_applied_by_variable(graph, &root, &mut expansions);
        if !shared.is_empty() {
            found.extend(shared);
            continue;
        }

        let file = &root.manifest.file;
        if let (Some(path), true) = (root.target.clone(), root.applies_itself) {
            let mut bootstrap = self_applied(&root.manifest.object, &root.manifest.sources);
            bootstrap.source.directory = graph.scan.subtree_of(file);
            let entrypoint = Entrypoint { path, bootstrap };

            // The directory that lists the Kustomizations of applications is their root.
            let is_application = add_ons::is_listed_above(graph, &entrypoint.path, file)
                && add_ons::is_add_on(graph, &entrypoint, |_| true);
            if !is_application {
                found.push(Candidate {
                    definition: Some(file.clone()),
                    ..Candidate::new(entrypoint, Rank::SelfApplied)
                });
                continue;
            }
        }

        let includes_file = |directory: &&str| {
            let build = builds
                .entry(EcoString::from(*directory))
                .or_insert_with(|| {
                    let listed = graph
                        .kustomization_file(directory)
                        .map(|_| (*directory).into());
                    FxHashSet::from_iter(graph.reach(listed, Link::Includes))
                });
            build.contains(&graph.id(file))
        };

        let directory = layout::ancestors(file).find(includes_file);
        let directory = directory.unwrap_or(parent(file));
        let directory = layout::ancestors(directory)
            .skip(1)
            .find(|outer| {
                *awaits
                    .entry(EcoString::from(*outer))
                    .or_insert_with(|| awaits_bootstrap(graph, outer))
            })
            .unwrap_or(directory);
        directories.entry(directory.into()).or_default().push(root);
    }

    for (directory, roots) in directories {
        if let Some(named) = applied_by_hand(graph, &directory, &roots) {
            found.extend(named);
        } else if !overlays::is_component(graph.documents, &directory) {
            let mut paths = if layout::is_shared(&directory) {
                overlays::of_base(graph.documents, &directory)
            } else {
                Vec::new()
            };
            if paths.is_empty() {
                paths.push(directory);
            }

            found.extend(
                paths
                    .into_iter()
                    .map(|path| Candidate::implied(path, Rank::Unapplied)),
            );
        }
    }

    found
}

/// Returns the directories that include a Kustomization, and that its path names with some values
/// of its variables. `expansions` caches the directories of each path.
fn self_applied_by_variable<'a>(
    graph: &FileGraph<'_>,
    root: &Unapplied<'a>,
    expansions: &mut FxHashMap<&'a str, Vec<EcoString>>,
) -> Vec<Candidate> {
    let Manifest {
        file,
        object,
        sources,
        ..
    } = root.manifest;
    let (None, Some(written)) = (&root.target, object.node.str_at(&["spec", "path"])) else {
        return Vec::new();
    };

    // Without substitution, it would overwrite its own path with the variable.
    if object.node.path(&["spec", "postBuild"]).is_none() {
        return Vec::new();
    }
    let paths = expansions
        .entry(written)
        .or_insert_with(|| variables::directories(graph.documents, written));

    let mut found = Vec::new();
    for path in paths.iter().cloned() {
        if graph
            .reach([path.clone()], Link::Includes)
            .contains(&graph.id(file))
        {
            let mut bootstrap = self_applied(object, sources);
            bootstrap.former_root = component_key(&implied(&path).kustomization);
            found.push(Candidate {
                definition: Some(file.clone()),
                ..Candidate::new(Entrypoint { path, bootstrap }, Rank::SelfApplied)
            });
        }
    }
    found
}

/// Whether a directory has a `flux-system` that `flux bootstrap` has yet to complete.
fn awaits_bootstrap(graph: &FileGraph<'_>, directory: &str) -> bool {
    let entries = graph
        .documents
        .tree()
        .list(&format!("{directory}/flux-system"));
    let is_incomplete = entries.is_ok_and(|entries| {
        entries
            .iter()
            .any(|entry| entry.name == "gotk-components.yaml")
            || entries
                .iter()
                .all(|entry| !entry.directory && !is_yaml(&entry.name))
    });

    is_incomplete
        && graph.kustomization_file(directory).is_none()
        && is_one_build(graph, &directory.into())
}

/// Returns the clusters that the Kustomizations in a directory start, if each is the root of one.
fn applied_by_hand(
    graph: &FileGraph<'_>,
    directory: &str,
    roots: &[Unapplied<'_>],
) -> Option<Vec<Candidate>> {
    if layout::ancestors(directory)
        .chain([directory])
        .any(is_cluster_directory)
    {
        return None;
    }
    let tree = graph.documents.tree();

    // Files with a source each and one name for all Kustomizations cannot be applied together.
    let are_alternatives = roots.len() > 1
        && roots.iter().all(|root| {
            root.manifest.object.identity == roots[0].manifest.object.identity
                && !root.manifest.sources.is_empty()
        });

    let mut found = Vec::new();
    for Unapplied {
        manifest, target, ..
    } in roots
    {
        let (object, subtree) = (&manifest.object, graph.scan.subtree_of(&manifest.file));
        let mut paths = match (target, object.node.str_at(&["spec", "path"])?) {
            (Some(target), _) => vec![target.clone()],
            (None, path) if layout::has_variable(path) => {
                layout::expand(tree, &vfs::join(&subtree, path).ok()?)
            }
            (None, _) => return None,
        };

        let is_root = are_alternatives || object.identity.name == "flux-system";
        paths.retain(|path| {
            (is_root || is_cluster_directory(path))
                && layout::is_directory(tree, "", path)
                && !layout::contains(path, directory)
        });

        if paths.is_empty() || object.node.path(&["spec", "kubeConfig"]).is_some() {
            return None;
        }

        let mut bootstrap = pair(BootstrapOrigin::Provisioned, object, &manifest.sources);
        bootstrap.defined_at = manifest.file.clone();
        bootstrap.source.directory = subtree;
        found.extend(paths.into_iter().map(|path| {
            let bootstrap = bootstrap.clone();
            let entrypoint = if object.identity.namespace.is_empty() {
                // The namespace comes from the command that applies the manifest.
                Entrypoint::implied(path)
            } else {
                Entrypoint { path, bootstrap }
            };
            Candidate {
                definition: Some(manifest.file.clone()),
                ..Candidate::new(entrypoint, Rank::Named)
            }
        }));
    }

    Some(found)
}

/// Returns the roots that commands and cloud extensions create, except the additional roots of
/// the `known` clusters.
fn commanded(graph: &FileGraph<'_>, groups: &[RootGroup], known: &[Candidate]) -> Vec<Candidate> {
    let tree = graph.documents.tree();
    let source = graph
        .own_repository
        .primary
        .clone()
        .filter(|key| !key.namespace.is_empty())
        .unwrap_or_else(|| implied(&EcoString::new()).source.key);

    let declared = known.iter().filter(|one| one.is_declared());
    let bootstraps = declared.map(|one| &one.entrypoint.bootstrap);
    let (sources, names): (FxHashSet<_>, FxHashSet<_>) = bootstraps
        .map(|known| (&known.source.key, &known.kustomization.identity.name))
        .unzip();
    let mut found = Vec::new();
    for group in groups {
        for entrypoint in provisioned::entrypoints(tree, group, &source) {
            let root = &entrypoint.bootstrap.kustomization;
            if group.is_bootstrap {
                found.push(Entrypoint::implied(entrypoint.path));
            } else if !sources.contains(&source_of(root)) || names.contains(&root.identity.name) {
                found.push(entrypoint);
            }
        }
    }

    let named = |entrypoint| Candidate::new(entrypoint, Rank::Named);
    found.into_iter().map(named).collect()
}

/// Returns the directories whose path differs from that of a `known` cluster only in the cluster's
/// name. Outside `clusters`, they must also define a Kustomization that this cluster has.
fn peers(graph: &FileGraph<'_>, known: &[Candidate]) -> Vec<Candidate> {
    let tree = graph.documents.tree();
    let known = known.iter().filter(|one| one.rank <= Rank::Named);
    let paths: BTreeSet<&EcoString> = known.map(Candidate::path).collect();

    // The paths by their parts before and after a name.
    let mut patterns: BTreeMap<(&str, &str), Vec<&EcoString>> = BTreeMap::new();
    for path in &paths {
        for prefix in layout::ancestors(path) {
            let rest = path[prefix.len()..].trim_start_matches('/');
            let (name, suffix) = rest.split_once('/').unwrap_or((rest, ""));
            if layout::is_cluster_name(name) {
                patterns.entry((prefix, suffix)).or_default().push(path);
            }
        }
    }

    let names = |directories: Vec<EcoString>| -> FxHashSet<_> {
        let manifests = graph.manifests(&graph.reach(directories, Link::Includes));
        manifests
            .iter()
            .map(|one| &one.object.identity.name)
            .collect()
    };

    let mut found = Vec::new();
    for ((prefix, suffix), clusters) in patterns {
        let mut known_names = None;
        for directory in layout::subdirectories(tree, prefix) {
            let Ok(path) = vfs::join(&directory, suffix) else {
                continue;
            };
            if paths.contains(&path) || !layout::are_peers(clusters[0], &path) {
                continue;
            }

            // In `clusters`, a cluster may lack the inner directories of its neighbours.
            let is_flat = is_cluster_directory(&directory) && tree.probe(&path).is_none();
            let path = if is_flat { directory.clone() } else { path };
            let is_peer = is_cluster_directory(&directory) || {
                let all = || names(clusters.iter().copied().cloned().collect());
                !names(vec![path.clone()]).is_disjoint(known_names.get_or_insert_with(all))
            };
            if is_peer && has_content(graph, &path, true) && is_one_build(graph, &path) {
                found.push(Candidate::implied(path, Rank::Conventional));
            }
        }
    }

    found
}

/// Returns the directories in each `clusters` directory, unless manifests define the roots.
fn conventional(graph: &FileGraph<'_>, known: &[Candidate]) -> Vec<Candidate> {
    let tree = graph.documents.tree();
    let uses_flux = !graph.scan.kustomizations.is_empty() || !graph.scan.releases.is_empty();
    let is_real = |one: &Candidate| one.is_declared() && !layout::is_fixture(tree, "", one.path());
    if !uses_flux || known.iter().any(is_real) {
        return Vec::new();
    }

    let mut pending = Vec::new();
    // An unreadable directory is treated as empty.
    let _ = tree.walk("", &mut |path, kind| {
        let is_cluster = kind == vfs::Kind::Directory && is_cluster_directory(path);
        pending.extend(is_cluster.then(|| EcoString::from(path)));
        !is_cluster && !path.starts_with('.')
    });
    let with_candidates: FxHashSet<&str> = known
        .iter()
        .flat_map(|one| layout::ancestors(one.path()))
        .collect();

    let mut found = Vec::new();
    while let Some(path) = pending.pop() {
        let entries = tree.list(&path).unwrap_or_default();
        let has_own_files = entries
            .iter()
            .any(|entry| is_yaml(&entry.name) || entry.name == "flux-system");
        let is_flat = has_own_files || !with_candidates.contains(path.as_str());
        if !has_content(graph, &path, path.starts_with("clusters/")) {
            continue;
        }

        if is_flat && is_one_build(graph, &path) {
            found.push(Candidate::implied(path, Rank::Conventional));
        } else if !has_own_files && !with_candidates.contains(path.as_str()) {
            // It groups clusters, for example by region.
            let inner = layout::subdirectories(tree, &path).into_iter();
            let is_cluster = |inner: &EcoString| layout::is_cluster_name(&inner[path.len() + 1..]);
            pending.extend(inner.filter(is_cluster));
        }
    }

    found
}

/// Whether a directory's build has Flux components, or else a kustomization file if that
/// `suffices`. A `gotk-sync.yaml` that names another directory rules it out.
fn has_content(graph: &FileGraph<'_>, directory: &EcoString, suffices: bool) -> bool {
    let sync = eco_format!("{directory}/flux-system/gotk-sync.yaml");
    let has_components = || {
        let files = graph.reach([directory.clone()], Link::Includes);
        files.into_iter().any(|file| graph.defines_component(file))
    };
    graph.documents.probe(&sync).is_none()
        && !overlays::is_component(graph.documents, directory)
        && ((suffices && graph.kustomization_file(directory).is_some()) || has_components())
}

/// Whether Flux can apply a directory as a whole: its subdirectories neither include the same
/// components nor apply each other.
fn is_one_build(graph: &FileGraph<'_>, directory: &EcoString) -> bool {
    if graph.kustomization_file(directory).is_some() {
        return true;
    }
    let mut seen = FxHashSet::default();
    let subdirectories = layout::subdirectories(graph.documents.tree(), directory).into_iter();
    let files = subdirectories.flat_map(|inner| graph.reach([inner], Link::Includes));
    let mut components = files.filter(|file| graph.defines_component(*file));
    components.all(|file| {
        let manifests = graph.manifests(&[file]).into_iter();
        let mut targets = manifests.filter_map(|manifest| graph.target(manifest));
        seen.insert(file) && !targets.any(|target| layout::contains(directory, &target))
    })
}
