//! Relates the roots that are applied by hand, and that may share a cluster.
//!
//! Git does not show whether they do. So each remains an entrypoint of its own, and assumes the
//! objects of the others where it lacks them.

use std::cell::OnceCell;
use std::sync::Arc;

use ecow::EcoString;
use model::Object;
use model::internal::identifying_words;
use rustc_hash::FxHashSet;

use crate::entrypoint::file_graph::{FileGraph, Link, PathId};
use crate::entrypoint::{BootstrapOrigin, Entrypoint, namespace};
use crate::heuristics::layout;
use crate::heuristics::words::ENVIRONMENTS;
use crate::objects::source::definition::SourceDefinition;

/// The number of roots beyond which a repository is a catalogue or a fleet, and not one cluster.
const MAX_ROOTS: usize = 16;

/// Another root that may be in the same cluster.
#[derive(Clone, Debug)]
pub(crate) struct Sibling {
    /// The directory that it applies.
    pub path: EcoString,
    /// Its manifest.
    pub file: EcoString,
    /// The objects of its directory, before substitution.
    pub objects: Arc<[Arc<Object>]>,
}

/// Gives each of `entrypoints` its siblings among `all` those of the repository.
pub(super) fn attach(
    graph: &FileGraph<'_>,
    entrypoints: &mut [&mut Entrypoint],
    all: &[Entrypoint],
) {
    let roots: Vec<_> = all.iter().filter(|one| may_have_siblings(one)).collect();
    if roots.len() > MAX_ROOTS {
        return;
    }

    for other in roots {
        let built = OnceCell::new();
        for entrypoint in entrypoints.iter_mut() {
            if !may_share_cluster(graph, entrypoint, other) {
                continue;
            }

            let objects = built.get_or_init(|| build(graph, other));
            let bootstrap = &mut entrypoint.bootstrap;
            let sources = objects.iter().filter_map(SourceDefinition::read);
            for source in sources.chain(other.bootstrap.source.definition.clone()) {
                if source.key != bootstrap.source.key {
                    bootstrap.source.others.push(source);
                }
            }
            bootstrap.siblings.push(Sibling {
                path: other.path.clone(),
                file: other.bootstrap.defined_at.clone(),
                objects: objects.clone(),
            });
        }
    }
}

/// Whether a root is applied by hand, and its directory is not named as a whole cluster.
pub(super) fn may_have_siblings(entrypoint: &Entrypoint) -> bool {
    entrypoint.bootstrap.origin == BootstrapOrigin::ByHand
        && !layout::is_cluster_directory(&entrypoint.path)
}

/// Whether two roots complement each other, as opposed to being variants for two clusters.
fn may_share_cluster(graph: &FileGraph<'_>, one: &Entrypoint, other: &Entrypoint) -> bool {
    let own = &one.bootstrap.kustomization.identity;
    let theirs = &other.bootstrap.kustomization.identity;
    if one.path == other.path || own.namespace != theirs.namespace || own.name == theirs.name {
        return false;
    }
    if let (Some(own), Some(theirs)) = (environment(&one.path), environment(&other.path))
        && own != theirs
    {
        return false;
    }

    let own: FxHashSet<PathId> =
        FxHashSet::from_iter(graph.reach(one.directories(), Link::Applies));
    let theirs = graph.reach(other.directories(), Link::Applies);
    let shared: Vec<_> = theirs.iter().filter(|id| own.contains(id)).collect();
    shared.len() * 4 < own.len().min(theirs.len())
        && !shared.iter().any(|id| graph.defines_component(**id))
}

/// Returns the part of a path that names a cluster or an environment.
fn environment(path: &str) -> Option<&str> {
    layout::ancestors(path)
        .find(|directory| layout::is_cluster_directory(directory))
        .or_else(|| identifying_words(path).find(|word| ENVIRONMENTS.matches(word)))
}

/// Builds the directory of a root. Its own entrypoint reports a failure.
fn build(graph: &FileGraph<'_>, root: &Entrypoint) -> Arc<[Arc<Object>]> {
    let options = kustomize::Options::default();
    let Ok(built) = kustomize::build(graph.documents, &root.path, &options) else {
        return Arc::new([]);
    };

    let spec = &root.bootstrap.kustomization.node;
    let target = spec.str_at(&["spec", "targetNamespace"]);
    built
        .resources
        .into_iter()
        .filter_map(|resource| Object::new(resource.into_node()))
        .map(|object| match target {
            Some(target) => namespace::moved_to(&object, target),
            None => Arc::new(object),
        })
        .collect()
}
