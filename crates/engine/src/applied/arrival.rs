//! Decides which parts of a change reach the cluster, and which wait behind a stop.

use std::collections::{BTreeMap, BTreeSet};

use config::Date;
use impact::internal::Row;
use lint::internal::Rejected;
use model::{Component, Identity, RenderedEntrypoint};
use transition::Compared;
use transition::internal::Sides;

use super::Views;
use super::backlog::Backlog;
use super::components::{Components, Name};
use super::inventory::{Objects, comes_late};
use super::pins::has_failed;
use super::remarks::{self, Remarks};
use super::stops::{self, Reach, Stop, Stops};
use crate::{Analysis, Comparison};

/// What of a change reaches the cluster.
#[derive(Default)]
pub struct Arrival {
    /// The components whose changes do not.
    waiting: BTreeMap<Name, Wait>,
    pub(crate) remarks: Remarks,
    /// Whether the change concerns a component that has not applied the base.
    pub has_looked_back: bool,
    /// The entrypoints with a stopped Kustomization in the base, and whether one defines others.
    pub(crate) stopped: BTreeMap<ecow::EcoString, bool>,
}

/// The reason why the changes of a component do not arrive.
#[derive(Clone)]
pub(super) struct Wait {
    /// The stopped component: itself, or one that applies its inputs.
    pub holder: Name,
    pub stop: Stop,
}

impl Arrival {
    /// Derives the arrival from the final comparison. `committed` is the one with the base as it is.
    pub(super) fn new(backlog: &Backlog, views: &Views, committed: &Views, today: Date) -> Self {
        let complete = views.ordinary.comparison.with_suspended();
        let forbidden = views.complete().forbidden_updates();
        let is_stopped = !backlog.stops.base.is_empty()
            || !backlog.stops.head.is_empty()
            || !forbidden.is_empty();
        if !is_stopped && views.resumed.is_none() {
            return Arrival::default();
        }

        let sides = Sides {
            base: complete.base(),
            head: complete.head(),
        }
        .map(Components::new);
        let mut known = backlog.rejected_updates.clone();
        for (name, object) in forbidden {
            if let Some(owner) = sides.head.get(&name) {
                known.insert(name, Stop::of_update(owner, &object));
            }
        }
        let stops = stops::of_graphs(views.complete().analysis.graphs(), &known, today);

        let change = Change {
            backlog,
            sides: &sides,
            stops: with_applied_specs(stops, backlog),
        };
        let waiting = change.waiting();
        Arrival {
            has_looked_back: !backlog.behind.is_empty(),
            stopped: backlog.stopped_entrypoints(),
            remarks: Remarks::new(&change, &waiting, views, committed),
            waiting,
        }
    }

    /// Whether a part of the change to an entrypoint waits for a component to be resumed.
    pub fn has_postponed(&self, entrypoint: &str) -> bool {
        let mut waiting = self.waiting.iter();
        waiting.any(|(name, wait)| name.entrypoint == entrypoint && wait.stop.is_suspension())
    }

    /// Returns the changes of each entrypoint of the head by its directory, grouped for a review.
    pub fn rows(&self, comparison: &Comparison, analysis: &Analysis) -> Vec<(String, Vec<Row>)> {
        let complete = comparison.with_suspended();
        let rejected = Vec::from_iter(
            complete
                .entrypoints()
                .map(|it| self.rejected(it.head, analysis)),
        );

        let mut all = Vec::new();
        for (compared, mut rows) in complete.entrypoints().zip(complete.rows(&rejected)) {
            for row in &mut rows {
                match self.wait_of(row, compared) {
                    Some(wait) if wait.stop.is_suspension() => row.is_postponed = true,
                    Some(wait) => {
                        row.blocked_by = Some(crate::internal::redact(
                            complete,
                            &remarks::cause(&wait.stop),
                        ))
                    }
                    None => {}
                }
            }
            all.push((compared.head.entrypoint.to_string(), rows));
        }
        all
    }

    /// Returns the objects that keep their old version because of a fault, and so restart nothing.
    fn rejected(&self, head: &RenderedEntrypoint, analysis: &Analysis) -> Rejected {
        // The analysis can be that of another comparison, so an index would not do.
        let mut analysed = analysis
            .snapshot()
            .entrypoints()
            .iter()
            .zip(&analysis.rejected);
        let own = analysed.find(|(it, _)| it.entrypoint == head.entrypoint);
        let mut rejected = own.map(|(_, it)| it.clone()).unwrap_or_default();

        for component in &head.components {
            match self.waiting.get(&Name::new(head, component)) {
                Some(Wait { stop, holder })
                    if stop.reach == Reach::ValidObjects && holder.key == component.key =>
                {
                    for object in &stop.rejected {
                        rejected.add_object(component, object);
                    }
                }
                Some(wait) if !wait.stop.is_suspension() => rejected.add_stopped(component),
                _ => {}
            }
        }
        rejected
    }

    /// Returns why the changes of a row do not arrive, unless some of them do.
    fn wait_of(&self, row: &Row, compared: Compared<'_>) -> Option<&Wait> {
        let mut first = None;
        for index in &row.owners {
            let pair = compared.transition.components.get(*index)?;
            let owner = match pair.head {
                Some(id) => compared.head.component(id)?,
                None => compared.base.component(pair.base?)?,
            };
            let wait = self.waiting.get(&Name::new(compared.head, owner))?;
            first.get_or_insert(wait);
        }
        first
    }
}

/// Corrects the stops of the head for the edits to `suspend` and `dependsOn` that cannot arrive.
fn with_applied_specs(mut stops: Stops, backlog: &Backlog) -> Stops {
    let goes_on = |name: &Name| backlog.keeps_old_spec(name) && !backlog.behind.contains_key(name);
    stops.retain(|name, stop| {
        let is_void = stop.is_suspension() && goes_on(&name.with_key(&stop.origin))
            || stop.dependency.is_some() && goes_on(name);
        stop.is_certain && !is_void
    });

    for (name, behind) in &backlog.behind {
        if behind.stays_stopped && behind.stop.is_certain {
            stops
                .entry(name.clone())
                .or_insert_with(|| behind.stop.clone());
        }
    }
    stops
}

/// A change from its old side, with the certain stops that the cluster has afterwards.
pub(super) struct Change<'a> {
    pub backlog: &'a Backlog,
    pub sides: &'a Sides<Components>,
    pub stops: Stops,
}

impl Change<'_> {
    fn waiting(&self) -> BTreeMap<Name, Wait> {
        let Sides { base, head } = self.sides;
        let mut pending = base.differing(head);
        pending.extend(
            self.stops
                .keys()
                .filter(|it| self.backlog.has_new_files(it))
                .cloned(),
        );

        let mut waiting = BTreeMap::new();
        for name in &pending {
            if let Some(wait) = self.wait_for_creation(name).or_else(|| self.own_wait(name)) {
                waiting.insert(name.clone(), wait);
            }
        }

        // A component also waits if all that changes it is an input whose owner waits.
        let owners = self.owners_of_edits(&pending);
        loop {
            pending.retain(|name| !waiting.contains_key(name));
            let count = waiting.len();
            for name in &pending {
                let providers = self.providers(name, &owners);
                if let Some(first) = providers.first()
                    && providers.iter().all(|it| waiting.contains_key(it))
                {
                    waiting.insert(name.clone(), waiting[first].clone());
                }
            }
            if waiting.len() == count {
                return waiting;
            }
        }
    }

    /// Returns the stop of a component, if it holds back a change to its objects.
    fn own_wait(&self, name: &Name) -> Option<Wait> {
        let Sides { base, head } = self.sides;
        let (stop, new) = (self.stops.get(name)?, head.get(name)?);
        if !self.was_stopped(name) && base.get(name).is_some_and(|old| comes_late(stop, old, new)) {
            return None;
        }

        let (before, after) = (
            Objects::new(base.objects(name)),
            Objects::new(new.objects()),
        );
        let is_held = new
            .objects()
            .iter()
            .any(|it| !before.agree_on(&after, it) && !stop.lets_through(it))
            || base.objects(name).iter().any(|it| !after.has(it))
            || has_failed(new)
            || !new.is_rendered() && !base.has_same_spec(head, name);
        is_held.then(|| Wait {
            holder: name.clone(),
            stop: stop.clone(),
        })
    }

    pub fn was_stopped(&self, name: &Name) -> bool {
        self.backlog.stops.base.contains_key(name) || self.backlog.behind.contains_key(name)
    }

    /// Returns the stop of an ancestor, if the component is not known to exist in the cluster.
    fn wait_for_creation(&self, name: &Name) -> Option<Wait> {
        let head = &self.sides.head;
        let ancestors = head.ancestors(name);

        // Nothing applies a Flux object that has `reconcile: disabled`.
        for holder in [name].into_iter().chain(&ancestors) {
            let is_skipped = |it: &&Component| it.object.as_ref().is_some_and(|it| it.is_skipped());
            if let Some(skipped) = head.get(holder).filter(is_skipped) {
                return Some(Wait {
                    holder: holder.clone(),
                    stop: Stop::of_suspension(skipped),
                });
            }
        }

        let holder = ancestors
            .into_iter()
            .find(|it| self.backlog.stays_stopped(it))?;
        let stop = self.stops.get(&holder)?.clone();
        let is_absent = match self.backlog.inventory_of(&holder) {
            Some(_) => self.backlog.running.get(name).is_none(),
            // People also suspend a Kustomization from its first day, to keep a group switched off.
            None => stop.is_suspension(),
        };
        is_absent.then_some(Wait { holder, stop })
    }

    /// Returns the owner of each object that the change adds or edits in some components.
    fn owners_of_edits<'a>(&'a self, names: &BTreeSet<Name>) -> Vec<(&'a Identity, Name)> {
        let Sides { base, head } = self.sides;
        let mut owners = Vec::new();
        for name in names {
            let (before, after) = (
                Objects::new(base.objects(name)),
                Objects::new(head.objects(name)),
            );
            let edited = head
                .objects(name)
                .iter()
                .filter(|it| !before.agree_on(&after, it));
            owners.extend(edited.map(|it| (&it.identity, name.clone())));
        }
        owners
    }

    /// Returns the components that must apply the change for it to reach another one. There are none
    /// if that reads the change from its own files.
    fn providers(&self, name: &Name, owners: &[(&Identity, Name)]) -> Vec<Name> {
        let Sides { base, head } = self.sides;
        let (Some(_), Some(component)) = (base.get(name), head.get(name)) else {
            return Vec::from_iter(head.parent(name).or_else(|| base.parent(name)));
        };
        if self.backlog.has_new_files(name) && !base.has_same_objects(head, name) {
            return Vec::new();
        }

        let mut providers = Vec::new();
        if !base.has_same_spec(head, name) {
            providers.extend(head.parent(name));
        }

        let inputs = component
            .value_sources()
            .iter()
            .chain(component.variable_sources());
        for input in inputs
            .map(|it| &it.reference)
            .chain(component.spec.source())
        {
            let own = owners.iter().filter(|(object, owner)| {
                object.name == input.name
                    && object.kind == input.kind
                    && object.namespace == input.namespace
                    && owner.entrypoint == name.entrypoint
            });
            providers.extend(own.map(|(_, owner)| owner.clone()));
        }
        providers
    }
}
