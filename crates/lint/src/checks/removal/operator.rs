//! Finds the operators that a change removes.

use kubeapi::internal::image::ImageParts;
use link::{Deployed, Linked};
use model::{Component, ComponentId, Container, ObjectId};
use rustc_hash::FxHashSet;
use transition::internal::replaces_pods;

use crate::{ChangeSet, words};

/// Returns the deleted workloads or unrendered releases that reconcile a kind, if no other remains.
/// Returns `None` if the base does not show its operator.
pub(crate) fn removed(
    change: &ChangeSet<'_>,
    head: &Linked<'_>,
    [cluster, group, kind]: [&str; 3],
) -> Option<Vec<ObjectId>> {
    let controllers =
        |linked: &Linked<'_>| link::internal::controllers(linked, cluster, group, kind);
    let suggests_group = |component: &Component| {
        let mut names = [Some(&component.key.name), component.chart()]
            .into_iter()
            .flatten();
        component.cluster == cluster
            && component.release().is_some()
            && names.any(|name| change.catalog.installs_group(name, group))
    };

    let mut providers: Vec<_> = controllers(change.base)
        .iter()
        .filter_map(|export| Some(ComponentId::new(export.component).object(export.object?)))
        .collect();
    let is_identified = !providers.is_empty();
    if !is_identified && !group.ends_with(".fluxcd.io") {
        providers = change
            .base
            .world
            .components
            .iter()
            .filter(|release| {
                !release.is_rendered() && !release.suspended && suggests_group(release)
            })
            .filter_map(|release| manifest(change, release))
            .collect();
    }

    if providers.is_empty() {
        return None;
    }

    let remains =
        !providers.iter().all(|id| change.is_deleted(*id))
            || !controllers(head).is_empty()
            || head.world.components.iter().any(|release| {
                suggests_group(release) && !(is_identified && release.is_rendered())
            });
    Some(if remains { Vec::new() } else { providers })
}

/// Returns the deleted workloads that are named like an operator, and whose program no workload of
/// the head runs. They matter where Git does not show permissions.
pub(crate) fn removed_candidates<'a>(change: &ChangeSet<'a>) -> Vec<Deployed<'a>> {
    let mut found: Vec<_> = change
        .deletions()
        .filter(|old| is_named_like_one(*old))
        .collect();
    if found.is_empty() {
        return found;
    }

    let remaining: FxHashSet<_> = change.head.workloads().flat_map(programs).collect();
    found.retain(|old| programs(*old).any(|program| !remaining.contains(&program)));
    found
}

/// Whether an object keeps pods running, and has the name of an operator.
pub(crate) fn is_named_like_one(workload: Deployed<'_>) -> bool {
    words::OPERATORS.matches(&workload.identity().name) && replaces_pods(workload.object)
}

/// Iterates over the cluster and the short name of each image of a workload.
fn programs(workload: Deployed<'_>) -> impl Iterator<Item = (&str, &str)> {
    Container::all(workload.object)
        .filter_map(|container| container.node.str_at(&["image"]))
        .map(move |image| (workload.cluster(), ImageParts::new(image).short_name()))
}

/// Returns the Flux object of a component of the base, among the objects of its parent.
pub(crate) fn manifest(change: &ChangeSet<'_>, component: &Component) -> Option<ObjectId> {
    let (parent, own) = (*component.parents.first()?, component.object.as_ref()?);
    let mut objects = change.base.component(parent)?.objects().iter();
    let index = objects.position(|object| object.identity == own.identity)?;
    Some(ComponentId::new(parent).object(index))
}
