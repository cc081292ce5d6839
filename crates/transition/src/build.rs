//! Builds a transition from two renderings.

use std::sync::Arc;

use ecow::EcoString;
use model::{Component, ComponentId, Object, RenderedEntrypoint, State};
use rustc_hash::{FxHashMap, FxHashSet};

use crate::deletion::Deletions;
use crate::policy::{self, Outcome, is_chart_crd};
use crate::revision::{Item, Revision};
use crate::{
    Cascade, ComponentPair, Doubt, Fate, Pair, Removal, Retention, Side, Transition, Uncompared,
};

/// Tells whether a change edits the files from which a Kustomization of the base builds an object,
/// and keeps its directory.
pub type IsEdited<'a> = &'a dyn Fn(&Component, &Object) -> bool;

/// Like [`Transition::new`], for a caller that can read the files of both revisions.
pub fn compare(
    base: &RenderedEntrypoint,
    head: &RenderedEntrypoint,
    is_edited: IsEdited<'_>,
) -> Transition {
    let (base, head) = (Revision::new(base, head), Revision::new(head, base));
    let mut transition = Transition {
        components: pair_components(&base, &head),
        uncompared: uncompared(&head, Side::Head)
            .chain(uncompared(&base, Side::Base))
            .collect(),
        ..Transition::default()
    };
    transition.add_base_objects(&base, &head, is_edited);
    transition.add_head_objects(&base, &head);
    transition
}

impl Transition {
    /// Compares two renderings of an entrypoint, assuming that the cluster has applied `base`.
    pub fn new(base: &RenderedEntrypoint, head: &RenderedEntrypoint) -> Self {
        compare(base, head, &|_, _| false)
    }

    fn add_base_objects<'a>(
        &mut self,
        base: &Revision<'a>,
        head: &Revision<'a>,
        is_edited: IsEdited<'_>,
    ) {
        let mut copies = base.unchanged_copies(head);
        let mut leaving = Vec::new();
        for item in base
            .items
            .iter()
            .filter(|item| base.is_comparable(item.id.component()))
        {
            match copies.remove(&item.id).or_else(|| base.partner(item, head)) {
                Some(partner) if keeps_owner(item, &partner) => {
                    self.paired.push(pair(item, &partner, None))
                }
                partner => leaving.push((*item, partner)),
            }
        }

        if leaving.is_empty() {
            return;
        }

        let successors = successors(base, head);
        let leaving = Vec::from_iter(leaving.into_iter().map(|(item, partner)| {
            (
                item,
                partner,
                on_leaving(base, head, &successors, is_edited, &item),
            )
        }));

        let mut deletions = Deletions::new(base, head);
        let pruned =
            leaving
                .iter()
                .filter_map(|(item, partner, outcome)| match (partner, outcome) {
                    (None, Outcome::Deleted(doubt)) => Some((*item, *doubt)),
                    _ => None,
                });
        let mut deleted = deletions.delete(pruned);
        self.doubts = deleted
            .iter()
            .filter_map(|(id, deletion)| Some((*id, deletion.doubt?)))
            .collect();

        let mut at_risk = Vec::new();
        for (item, partner, outcome) in leaving {
            let is_torn_down = deletions.torn_down.contains(&item.id.component());
            let fate = match outcome {
                Outcome::Stays(_) if is_torn_down => {
                    policy::on_teardown(item.owner, base.is_stale(item.owner), item.object).fate()
                }
                _ => outcome.fate(),
            };
            if let Some(partner) = partner {
                self.paired.push(pair(&item, &partner, Some(fate)));
                at_risk.extend((fate == Fate::Deleted).then_some(item));
                continue;
            }

            if fate == Fate::Deleted {
                deleted.remove(&item.id);
            }

            self.removed.push(Removal {
                object: item.id,
                fate,
                cause: base.anchor(item.id.component()),
            });
        }

        self.cascaded = deleted
            .into_iter()
            .filter_map(|(object, deletion)| {
                Some(Cascade {
                    object,
                    with: deletion.with?,
                })
            })
            .collect();
        self.endangered = deletions.endanger(at_risk);
    }

    fn add_head_objects<'a>(&mut self, base: &Revision<'a>, head: &Revision<'a>) {
        let paired: FxHashSet<_> = self.paired.iter().map(|pair| pair.head).collect();
        for item in &head.items {
            if paired.contains(&item.id) || !head.is_comparable(item.id.component()) {
                continue;
            }
            match head.partner(item, base) {
                None => self.added.push(item.id),
                Some(old) if base.is_comparable(old.id.component()) => {
                    self.paired.push(pair(&old, item, None))
                }
                Some(_) => {}
            }
        }
    }
}

/// Maps each pruning Kustomization that only the base has to a new one that builds the same objects.
fn successors(base: &Revision<'_>, head: &Revision<'_>) -> FxHashMap<ComponentId, ComponentId> {
    let mut added: FxHashMap<_, Vec<_>> = FxHashMap::default();
    for (id, new) in head.entrypoint.iter() {
        if head.counterpart(id).is_none() && new.is_rendered() {
            added.entry(new.path()).or_default().push((id, new));
        }
    }

    base.entrypoint
        .iter()
        .filter(|(id, old)| base.counterpart(*id).is_none() && policy::keeps_pruning(old))
        .filter_map(|(id, old)| {
            let mut candidates = added.get(&Some(old.path()?))?.iter();
            Some((
                id,
                candidates
                    .find(|(_, new)| policy::builds_the_same(old, new))?
                    .0,
            ))
        })
        .collect()
}

/// Returns the outcome for an object that leaves an owner, as long as the owner is in the cluster.
fn on_leaving<'a>(
    base: &Revision<'a>,
    head: &Revision<'a>,
    successors: &FxHashMap<ComponentId, ComponentId>,
    is_edited: IsEdited<'_>,
    item: &Item<'a>,
) -> Outcome {
    let owner = item.id.component();
    match (base.counterpart(owner), successors.get(&owner)) {
        (Some((_, new)), _) => {
            let is_stale = base.is_stale(item.owner) || head.is_stale(new);
            policy::on_removal([item.owner, new], is_stale, item.object)
        }
        // A renamed Kustomization can reconcile the commit before its parent deletes it.
        (None, Some(new)) if !head.renders(*new, item.key) => {
            policy::on_prune(item.owner, item.object).doubted(Doubt::OldSpec)
        }
        // So can a removed one, and an orphaned one does. No rendering shows what it builds.
        (None, None) if policy::keeps_pruning(item.owner) && is_edited(item.owner, item.object) => {
            policy::on_prune(item.owner, item.object).doubted(Doubt::OldSpec)
        }
        (None, _) => Outcome::Stays(Retention::OwnerRemains),
    }
}

fn pair(base: &Item<'_>, head: &Item<'_>, moved: Option<Fate>) -> Pair {
    Pair {
        base: base.id,
        head: head.id,
        is_changed: !Arc::ptr_eq(&base.object.node, &head.object.node)
            && base.object.node != head.object.node,
        moved,
    }
}

fn keeps_owner(base: &Item<'_>, head: &Item<'_>) -> bool {
    (&base.owner.home, &base.owner.key) == (&head.owner.home, &head.owner.key)
        && policy::reinstall_reason(base.owner, head.owner).is_none()
        // A CRD that moves from `templates/` to `crds/` leaves the release.
        && (is_chart_crd(base.object) || !is_chart_crd(head.object))
}

fn pair_components(base: &Revision<'_>, head: &Revision<'_>) -> Vec<ComponentPair> {
    let current = head.entrypoint.iter().map(|(id, _)| ComponentPair {
        base: head.counterpart(id).map(|(id, _)| id),
        head: Some(id),
    });
    let removed = base
        .entrypoint
        .iter()
        .filter(|(id, _)| base.counterpart(*id).is_none());
    let removed = removed.map(|(id, _)| ComponentPair {
        base: Some(id),
        head: None,
    });
    current.chain(removed).collect()
}

fn uncompared(revision: &Revision<'_>, side: Side) -> impl Iterator<Item = Uncompared> {
    revision
        .entrypoint
        .iter()
        .filter_map(move |(id, component)| {
            let reason = unrendered_reason(component)?;
            let is_reported = match revision.counterpart(id) {
                // It neither applies nor deletes anything.
                None if component.suspended => false,
                None => revision.anchor(id) == id || revision.is_comparable(revision.anchor(id)),
                Some((_, other)) => unrendered_reason(other).is_none_or(|other_reason| {
                    side == Side::Head
                        && (other_reason != reason
                            || other.field(&["spec"]) != component.field(&["spec"]))
                }),
            };

            (is_reported && !revision.is_comparable(id)).then_some(Uncompared {
                side,
                component: id,
                reason,
            })
        })
}

fn unrendered_reason(component: &Component) -> Option<EcoString> {
    match &component.state {
        State::Rendered(_) => None,
        State::Partial(_, reason) | State::Opaque(reason) => Some(reason.clone()),
        State::Failed(_) => Some("its build fails".into()),
    }
}
