//! Chooses the candidates that together explain the most files with the fewest clusters.
//!
//! A candidate is no cluster of its own if another cluster applies it, applies its siblings, or
//! provides what it needs.

use std::cmp::Reverse;
use std::sync::Arc;

use ecow::{EcoString, eco_format};
use model::{Object, SourceKey};
use rustc_hash::{FxHashMap, FxHashSet};
use vfs::Kind;
use yaml::Node;

use crate::entrypoint::candidates::{Candidate, Rank};
use crate::entrypoint::file_graph::{FileGraph, Link, PathId};
use crate::entrypoint::{
    BootstrapOrigin, Entrypoint, OtherRoot, RootSource, add_ons, by_hand, instances,
    root_kustomization, source_of,
};
use crate::heuristics::layout::{self, are_peers, parent};

/// Returns the clusters among the candidates, sorted by path.
pub(super) fn choose(graph: &FileGraph<'_>, mut candidates: Vec<Candidate>) -> Vec<Entrypoint> {
    instances::merge(graph, &mut candidates);
    let declared = candidates.iter().filter(|one| one.is_declared());
    let above_declared: FxHashSet<EcoString> = declared
        .flat_map(|one| layout::ancestors(one.path()).map(EcoString::from))
        .collect();
    // Beside a declared cluster, an unapplied Kustomization is usually a disabled application.
    candidates.retain(|one| match one.rank {
        Rank::Bootstrapped | Rank::SelfApplied | Rank::AddOn => true,
        Rank::Named | Rank::Conventional => !above_declared.contains(one.path()),
        Rank::Unapplied => {
            above_declared.is_empty()
                || (!above_declared.contains(one.path())
                    && by_hand::is_self_contained(graph, one.path()))
        }
    });

    let is_settled = |one: &Candidate| {
        one.rank == Rank::Bootstrapped
            && one.entrypoint.bootstrap.origin != BootstrapOrigin::Instance
            && one
                .definition
                .iter()
                .all(|file| parent(parent(file)) == one.path().as_str())
    };

    if candidates.len() > 1 && !candidates.iter().all(is_settled) {
        let mut clusters: Vec<_> = candidates
            .into_iter()
            .map(|one| Cluster::new(graph, one))
            .collect();
        clusters.sort_by_key(|one| (!one.candidate.is_declared(), Reverse(one.used.len())));
        drop_applied_roots(graph, &mut clusters);
        drop_alternatives(graph, &mut clusters);
        drop_explained(graph, &mut clusters);
        clusters.sort_by_key(|one| one.candidate.rank);

        drop_siblings_of_applied(graph, &mut clusters);
        merge_by_needs(graph, &mut clusters);
        candidates = clusters.into_iter().map(|one| one.candidate).collect();
        candidates.sort_by(|a, b| a.path().cmp(b.path()));
    }

    candidates.into_iter().map(|one| one.entrypoint).collect()
}

/// A candidate with the paths that it explains.
struct Cluster {
    candidate: Candidate,
    /// The builds of its roots.
    built: Vec<PathId>,
    /// These, and all that they lead to.
    used: Vec<PathId>,
    /// Whether another cluster applies the siblings of its directory.
    is_omitted: bool,
}

impl Cluster {
    fn new(graph: &FileGraph<'_>, candidate: Candidate) -> Self {
        Cluster {
            built: graph.reach(candidate.entrypoint.directories(), Link::Includes),
            used: graph.reach(candidate.entrypoint.directories(), Link::Uses),
            candidate,
            is_omitted: false,
        }
    }

    fn path(&self) -> &EcoString {
        self.candidate.path()
    }

    fn root(&self) -> &Arc<Object> {
        &self.candidate.entrypoint.bootstrap.kustomization
    }

    fn source(&self) -> &RootSource {
        &self.candidate.entrypoint.bootstrap.source
    }

    /// Returns the paths that are applied to this cluster itself.
    fn applied(&self, graph: &FileGraph<'_>) -> Vec<PathId> {
        graph.reach(self.candidate.entrypoint.directories(), Link::Applies)
    }
}

/// Removes each declared root whose definition another declared cluster applies. Rendering that
/// cluster finds it as an ordinary Kustomization.
fn drop_applied_roots(graph: &FileGraph<'_>, clusters: &mut Vec<Cluster>) {
    let declared = clusters.partition_point(|one| one.candidate.is_declared());
    let mut defined: FxHashMap<PathId, Vec<usize>> = FxHashMap::default();
    for (index, cluster) in clusters[..declared].iter().enumerate() {
        if let Some(file) = &cluster.candidate.definition {
            defined.entry(graph.id(file)).or_default().push(index);
        }
    }

    let mut applies = Vec::new();
    for (host, cluster) in clusters[..declared].iter().enumerate() {
        for file in cluster.applied(graph) {
            // A definition of several roots is a template, which each of them applies.
            if let Some([guest]) = defined.get(&file).map(Vec::as_slice)
                && *guest != host
            {
                applies.push((host, *guest));
            }
        }
    }

    // Of two that apply each other, the stronger one is the cluster.
    applies.sort_by_key(|(host, _)| (clusters[*host].candidate.rank, *host));
    let mut dropped = FxHashSet::default();
    for (host_index, guest_index) in applies {
        let (host, guest) = (&clusters[host_index], &clusters[guest_index]);
        // A cluster has one Kustomization of a name, so the host patches the definition. A
        // FluxInstance takes over the existing root instead.
        let is_reused = host.root().identity == guest.root().identity
            && !(guest.candidate.entrypoint.bootstrap.origin == BootstrapOrigin::Instance
                && layout::contains(host.path(), guest.path()));
        if !is_reused && !are_peers(host.path(), guest.path()) && !dropped.contains(&host_index) {
            dropped.insert(guest_index);
        }
    }
    remove(clusters, &dropped);
}

/// Removes each guess that is another way to install a provisioned cluster: its Kustomizations
/// apply the directories of that cluster's roots, and nothing else.
fn drop_alternatives(graph: &FileGraph<'_>, clusters: &mut Vec<Cluster>) {
    let origin = |one: &Cluster| one.candidate.entrypoint.bootstrap.origin;
    let provisioned: FxHashMap<EcoString, FxHashSet<EcoString>> = clusters
        .iter()
        .filter(|one| origin(one) == BootstrapOrigin::Provisioned)
        .map(|one| {
            (
                one.path().clone(),
                one.candidate.entrypoint.directories().collect(),
            )
        })
        .collect();

    clusters.retain(|one| {
        if origin(one) != BootstrapOrigin::Implied || one.candidate.is_declared() {
            return true;
        }
        let manifests = graph.manifests(&one.built).into_iter();
        let targets: FxHashSet<_> = manifests.filter_map(|one| graph.target(one)).collect();
        let mut rivals = targets.iter().filter_map(|target| provisioned.get(target));
        !rivals.any(|roots| targets.is_subset(roots))
    });
}

/// Removes each undeclared candidate that explains no file beyond the declared and larger ones.
fn drop_explained(graph: &FileGraph<'_>, clusters: &mut Vec<Cluster>) {
    let mut explained: FxHashSet<PathId> = FxHashSet::default();
    clusters.retain(|one| {
        let is_new = one.candidate.is_declared() || {
            let mut own = one.built.clone();
            own.retain(|id| {
                let path = graph.path(*id);
                layout::contains(one.path(), &path)
                    && graph.documents.probe(&path) == Some(Kind::File)
            });

            match one.candidate.rank {
                // Only its Kustomizations made the directory a candidate.
                Rank::Unapplied if !graph.manifests(&own).is_empty() => {
                    own.retain(|file| !graph.manifests(&[*file]).is_empty())
                }
                // Another cluster, such as a hub, applies the directory in parts.
                Rank::Conventional if own.iter().any(|file| explained.contains(file)) => {
                    own.retain(|file| parent(&graph.path(*file)) == one.path().as_str())
                }
                _ => {}
            }

            own.iter().any(|file| !explained.contains(file))
        };
        if is_new {
            explained.extend(one.used.iter().copied());
        }

        is_new
    });
}

/// Removes each guess whose siblings an earlier cluster applies. It is an unreached directory.
fn drop_siblings_of_applied(graph: &FileGraph<'_>, clusters: &mut Vec<Cluster>) {
    // The directories that the clusters build, and those in which they use a subdirectory.
    let (mut built, mut parents): (FxHashSet<EcoString>, FxHashSet<EcoString>) = Default::default();

    // Beside a cluster, a directory may be one too, as in a catalogue of applications.
    let mut homes: FxHashSet<EcoString> = FxHashSet::default();
    let mut seen = FxHashSet::default();
    clusters.retain_mut(|one| {
        let rank = one.candidate.rank;
        let location = match (rank, &one.candidate.definition) {
            (Rank::Named, Some(file)) => Some(parent(file)),
            (Rank::Bootstrapped | Rank::Named, _) => None,
            _ => Some(one.path().as_str()),
        };

        // The bootstrap applies its own directory, which has the root of a cluster that is a guess.
        let is_bootstrap = |location: &&str| {
            rank == Rank::Unapplied && location.split('/').any(|name| name == "bootstrap")
        };
        one.is_omitted = location
            .filter(|it| !is_bootstrap(it))
            .is_some_and(|location| {
                (parents.contains(parent(location)) && !homes.contains(parent(location)))
                    || (rank != Rank::Conventional
                        && layout::ancestors(location).any(|outer| built.contains(outer)))
            });

        if one.is_omitted && !one.candidate.is_defined() {
            return false;
        }
        homes.extend((!one.is_omitted).then(|| EcoString::from(parent(one.path()))));

        for path in one
            .used
            .iter()
            .filter(|id| seen.insert(**id))
            .map(|id| graph.path(*id))
        {
            let is_above_root = |directory: &str| {
                directory.is_empty() || layout::contains(directory, parent(one.path()))
            };
            let mut inner = path.as_str();
            while !is_above_root(parent(inner)) {
                if !layout::is_shared(inner) {
                    parents.insert(EcoString::from(parent(inner)));
                }
                inner = parent(inner);
            }

            if !is_above_root(&path) && graph.kustomization_file(&path).is_some() {
                built.insert(path);
            }
        }

        true
    });
}

/// The Kustomizations of a cluster.
struct Wiring {
    names: FxHashSet<EcoString>,
    /// The names in `dependsOn` that the cluster lacks.
    needs: FxHashSet<EcoString>,
    /// The source through which it reads this repository.
    source: Option<SourceKey>,
}

impl Wiring {
    fn new(graph: &FileGraph<'_>, cluster: &Cluster) -> Self {
        let manifests = graph.manifests(&cluster.applied(graph));
        let entrypoint = &cluster.candidate.entrypoint;
        let is_guess = entrypoint.is_implied() && !cluster.candidate.is_declared();
        let others = entrypoint.bootstrap.other_roots.iter();
        let objects: Vec<&Arc<Object>> = manifests
            .iter()
            .map(|one| &one.object)
            .chain(others.map(|root| &root.kustomization))
            .chain((!is_guess).then(|| cluster.root()))
            .collect();

        let names: FxHashSet<_> = objects
            .iter()
            .map(|one| one.identity.name.clone())
            .collect();
        let needs = objects
            .iter()
            .filter_map(|one| one.node.path(&["spec", "dependsOn"]))
            .flat_map(Node::items)
            .filter_map(|entry| Some(EcoString::from(entry.str_at(&["name"])?)))
            .filter(|name| {
                !(names.contains(name) || is_guess && *name == cluster.root().identity.name)
            })
            .collect();

        let source = if is_guess {
            manifests
                .iter()
                .find(|one| graph.target(one).is_some())
                .map(|one| source_of(&one.object))
        } else {
            Some(entrypoint.bootstrap.source.key.clone())
        };

        Wiring {
            names,
            needs,
            source,
        }
    }
}

/// Makes a candidate an additional root of each cluster that has the same source and none of its
/// Kustomizations, if `dependsOn` links them or that cluster alone defines the source.
fn merge_by_needs(graph: &FileGraph<'_>, clusters: &mut Vec<Cluster>) {
    let may_merge = |one: &Cluster| match one.candidate.rank {
        Rank::SelfApplied | Rank::Unapplied | Rank::AddOn => true,
        Rank::Bootstrapped | Rank::Named | Rank::Conventional => false,
    };
    if clusters.len() < 2 || !clusters.iter().any(may_merge) {
        return;
    }

    let wirings: Vec<Wiring> = clusters.iter().map(|one| Wiring::new(graph, one)).collect();
    let mut by_name: FxHashMap<&EcoString, Vec<usize>> = FxHashMap::default();
    let mut by_need: FxHashMap<&EcoString, Vec<usize>> = FxHashMap::default();
    let mut by_source: FxHashMap<SourceKey, Vec<usize>> = FxHashMap::default();
    let mut merged = FxHashSet::default();
    for (index, wiring) in wirings.iter().enumerate() {
        let guest = &clusters[index];
        let mut hosts: Vec<usize> = Vec::new();
        if may_merge(guest) {
            hosts.extend(
                wiring
                    .needs
                    .iter()
                    .filter_map(|name| by_name.get(name))
                    .flatten(),
            );

            hosts.extend(
                wiring
                    .names
                    .iter()
                    .filter_map(|name| by_need.get(name))
                    .flatten(),
            );

            if let Some([host]) = wiring
                .source
                .as_ref()
                .and_then(|key| by_source.get(key))
                .map(Vec::as_slice)
                && guest.candidate.is_defined()
                && !layout::is_cluster_directory(guest.path())
                && !are_peers(clusters[*host].path(), guest.path())
                && !add_ons::defines_source(graph, &guest.built, &guest.source().key)
            {
                hosts.push(*host);
            }

            hosts.sort_unstable();
            hosts.dedup();
            hosts.retain(|host| {
                wirings[*host].source == wiring.source
                    && wirings[*host].names.is_disjoint(&wiring.names)
            });
        }

        if let (Some(source), false) = (&wiring.source, hosts.is_empty()) {
            let root = Some(as_other_root(guest, source)).filter(|_| !guest.is_omitted);
            for host in hosts {
                let bootstrap = &mut clusters[host].candidate.entrypoint.bootstrap;
                bootstrap.other_roots.extend(root.clone());
            }
            merged.insert(index);
            continue;
        }

        for name in &wiring.names {
            by_name.entry(name).or_default().push(index);
        }

        // What a bootstrapped cluster lacks is missing, and no reason to extend it.
        for name in wiring
            .needs
            .iter()
            .filter(|_| guest.candidate.rank != Rank::Bootstrapped)
        {
            by_need.entry(name).or_default().push(index);
        }

        let source = guest.source();
        if source.definition.is_some() {
            by_source.entry(source.key.clone()).or_default().push(index);
        }
    }
    remove(clusters, &merged);
}

fn as_other_root(cluster: &Cluster, source: &SourceKey) -> OtherRoot {
    let path = cluster.path();
    let kustomization = if cluster.candidate.is_defined() {
        cluster.root().clone()
    } else {
        let words = path.split(|c: char| !c.is_ascii_alphanumeric());
        let name = words
            .filter(|word| !word.is_empty())
            .collect::<Vec<_>>()
            .join("-");
        let name = eco_format!("flux-system-{}", name.to_ascii_lowercase());
        root_kustomization(
            name[..name.len().min(63)].trim_end_matches('-'),
            path,
            source,
        )
    };

    OtherRoot {
        kustomization,
        path: path.clone(),
        defined_at: cluster
            .candidate
            .definition
            .clone()
            .unwrap_or_else(|| "the unknown bootstrap".into()),
    }
}

fn remove(clusters: &mut Vec<Cluster>, indexes: &FxHashSet<usize>) {
    let mut index = 0..;
    clusters.retain(|_| index.next().is_some_and(|index| !indexes.contains(&index)));
}
