//! Compares the cause of a dependency cycle with those of the base revision.

use std::collections::BTreeSet;

use link::{ClusterResourceRef, Deadlock, Event, Import, Linked, Reason, ResourceRef};
use rustc_hash::FxHashSet;
use schedule::Graph;

/// A resource that a deadlock awaits.
struct Awaited<'a> {
    resource: &'a ClusterResourceRef,
    producers: FxHashSet<schedule::Event>,
}

impl Awaited<'_> {
    /// Whether both are CRDs of one group and installer, which one step of a plan provides.
    fn is_installed_with(&self, other: &Self) -> bool {
        let is_same_group = matches!(
            (&self.resource.item, &other.resource.item),
            (ResourceRef::Crd { group: own, .. }, ResourceRef::Crd { group, .. }) if own == group
        );
        is_same_group && !self.producers.is_empty() && self.producers == other.producers
    }
}

/// Whether a deadlock that spares a running cluster awaits only what one of the base awaits too.
/// Its members may have changed, but its remedy has not.
pub(crate) fn has_old_cause(head: &Linked<'_>, base: &Linked<'_>, deadlock: &Deadlock) -> bool {
    if !deadlock.rebuild_only || base.deadlocks.is_empty() {
        return false;
    }

    let own = causes(head, deadlock);
    base.deadlocks.iter().any(|earlier| {
        let known = BTreeSet::from_iter(imports(base, earlier).map(|(_, it)| &it.place));
        let (old, new): (Vec<_>, Vec<_>) = own.iter().partition(|it| known.contains(it.resource));

        !old.is_empty()
            && new
                .iter()
                .all(|added| old.iter().any(|it| it.is_installed_with(added)))
    })
}

/// Returns what a deadlock awaits, except for resources whose producers another problem blocks.
fn causes<'a>(linked: &'a Linked<'_>, deadlock: &'a Deadlock) -> Vec<Awaited<'a>> {
    let graph = link::internal::graph_with_likely_edges(linked);
    let waiting = imports(linked, deadlock).filter_map(|(_, it)| graph.find(&it.event()));
    let blocked = downstream(&graph, waiting.collect());

    let mut found = Vec::new();
    for (at, import) in imports(linked, deadlock) {
        let producers: FxHashSet<_> = graph
            .find(&import.event())
            .into_iter()
            .flat_map(|event| graph.needs_of(event))
            .filter_map(|need| graph.get(*need))
            .filter(|need| need.reason.import == Some(at))
            .flat_map(|need| need.producers.iter().map(|it| it.event))
            .collect();

        // A resource without a producer counts, because the cycle's finding can supersede its own.
        if producers.is_empty() || !producers.is_disjoint(&blocked) {
            found.push(Awaited {
                resource: &import.place,
                producers,
            });
        }
    }
    found
}

fn imports<'a>(
    linked: &'a Linked<'_>,
    deadlock: &'a Deadlock,
) -> impl Iterator<Item = (usize, &'a Import)> {
    deadlock
        .imports
        .iter()
        .filter_map(|at| Some((*at, linked.imports.get(*at)?)))
}

/// Returns the given events and all that transitively wait for them.
fn downstream(
    graph: &Graph<Event, Reason>,
    mut pending: Vec<schedule::Event>,
) -> FxHashSet<schedule::Event> {
    let mut seen = FxHashSet::default();
    while let Some(event) = pending.pop() {
        if seen.insert(event) {
            let links = graph.links_from(event).iter();
            pending.extend(links.filter_map(|link| Some(graph.get(link.need)?.event)));
        }
    }
    seen
}
