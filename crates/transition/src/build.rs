//! Builds a transition from two renderings.

use std::sync::Arc;

use ecow::EcoString;
use model::{Component, RenderedEntrypoint, State};
use rustc_hash::FxHashSet;

use crate::deletion::Deletions;
use crate::policy::{self, is_chart_crd};
use crate::revision::{Item, Revision};
use crate::{Cascade, ComponentPair, Fate, Pair, Removal, Retention, Side, Transition, Uncompared};

impl Transition {
    /// Compares two renderings of an entrypoint, assuming that the cluster has applied `base`.
    pub fn new(base: &RenderedEntrypoint, head: &RenderedEntrypoint) -> Self {
        let (base, head) = (Revision::new(base, head), Revision::new(head, base));
        let mut transition = Transition {
            components: pair_components(&base, &head),
            uncompared: uncompared(&head, Side::Head)
                .chain(uncompared(&base, Side::Base))
                .collect(),
            ..Transition::default()
        };
        transition.add_base_objects(&base, &head);
        transition.add_head_objects(&base, &head);
        transition
    }

    fn add_base_objects<'a>(&mut self, base: &Revision<'a>, head: &Revision<'a>) {
        let mut leaving = Vec::new();
        for item in base
            .items
            .iter()
            .filter(|item| base.is_comparable(item.id.component()))
        {
            match base.partner(item, head) {
                Some(partner) if keeps_owner(item, &partner) => {
                    self.paired.push(pair(item, &partner, None))
                }
                partner => leaving.push((*item, partner)),
            }
        }
        if leaving.is_empty() {
            return;
        }
        let mut deletions = Deletions::new(base, head);
        let pruned = leaving
            .iter()
            .filter(|(item, partner)| partner.is_none() && fate(base, item) == Fate::Deleted);
        let mut cascaded = deletions.delete(pruned.map(|(item, _)| *item));
        let mut at_risk = Vec::new();
        for (item, partner) in leaving {
            let fate = match deletions.torn_down.contains(&item.id.component()) {
                true => policy::on_teardown(item.owner, item.object),
                false => fate(base, &item),
            };
            if let Some(partner) = partner {
                self.paired.push(pair(&item, &partner, Some(fate)));
                at_risk.extend((fate == Fate::Deleted).then_some(item));
                continue;
            }
            if fate == Fate::Deleted {
                cascaded.remove(&item.id);
            }
            self.removed.push(Removal {
                object: item.id,
                fate,
                cause: base.anchor(item.id.component()),
            });
        }
        self.cascaded = cascaded
            .into_iter()
            .map(|(object, (with, _))| Cascade { object, with })
            .collect();
        let endangered = deletions.delete(at_risk.into_iter());
        self.endangered = endangered
            .into_iter()
            .map(|(object, (_, with))| Cascade { object, with })
            .collect();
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

/// Returns the fate of an object that leaves an owner which stays in the cluster.
fn fate(base: &Revision<'_>, item: &Item<'_>) -> Fate {
    match base.counterpart(item.id.component()) {
        Some((_, head)) => policy::on_removal(item.owner, head, item.object),
        None => Fate::Orphaned(Retention::OwnerRemains),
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
