//! Selects the stopped components that a change concerns, and finds what each has applied.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use ecow::EcoString;
use model::State;
use transition::internal::Sides;

use super::components::{Components, Name};
use super::history::History;
use super::inventory::{Inventory, Subject};
use super::search::Search;
use super::stops::{self, Cause, Stop, Stops};
use super::updates::{self, RejectedUpdate, Suspects};
use super::{Views, pins, references};
use crate::Error;
use crate::analysis::Control;
use crate::comparison::Revision;

/// The differences between the base and what the cluster runs.
pub(super) struct Backlog {
    /// Both revisions as they are committed, with their suspended components.
    pub committed: Sides<Components>,
    /// Their stops.
    pub stops: Sides<Stops>,
    /// The stops of the base, and its components that only fail their health check.
    failures: Stops,
    /// The base with the children that the applied objects of stopped parents define.
    pub running: Components,
    /// The components that are behind the base.
    pub behind: BTreeMap<Name, Behind>,
    /// The files that the change touches, sorted. Empty if nothing is stopped.
    pub changed: Vec<EcoString>,
    pub is_shallow: bool,
    /// The stops that the head has only because of the versions in the cluster.
    pub rejected_updates: Stops,
}

/// A component that has not applied the base.
pub(super) struct Behind {
    pub stop: Stop,
    /// What it has applied, unless the search has found nothing.
    pub inventory: Option<Inventory>,
    /// Whether it does not apply the head either.
    pub stays_stopped: bool,
}

impl Backlog {
    /// Looks back from the comparison of the revisions as they are committed.
    pub fn find(
        revisions: &Sides<Revision<'_>>,
        views: &Views,
        control: &Control,
    ) -> Result<Self, Error> {
        let complete = views.ordinary.comparison.with_suspended();
        let committed = Sides {
            base: complete.base(),
            head: complete.head(),
        }
        .map(Components::new);
        let Sides { base, head } = &committed;

        let touched = base.differing(head);
        let forbidden = Suspects::from_iter(views.complete().forbidden_updates());
        let repaired = references::repaired(base, head);
        let mut in_base = references::missing(base, &repaired);

        let mut history = History::open(revisions.as_ref(), base, control);
        if let Some(history) = &mut history
            && base.snapshot.packages().file.is_none()
        {
            history.repaired = repaired;
            history.updates = updates::find(history, base, head, &touched, &forbidden);
        }

        let updates = history.iter().flat_map(|it| &it.updates);
        in_base.extend(RejectedUpdate::stops(updates.clone(), base));
        let in_head = RejectedUpdate::stops(updates.filter(|it| it.persists), head);
        let analysis = &views.complete().analysis;
        let graphs = analysis.base_graphs.iter();
        let failures =
            Stops::from_iter(graphs.flat_map(|it| stops::failures(it, &in_base, control.today)));
        let stops = Sides {
            base: stops::without_unready(failures.clone()),
            head: stops::of_graphs(analysis.graphs(), &in_head, control.today),
        };

        let mut changed = Vec::new();
        if !stops.base.is_empty() || !stops.head.is_empty() || !forbidden.is_empty() {
            changed = crate::account::changed_files(revisions.as_ref().map(|it| &it.project))?;
        }

        let mut backlog = Backlog {
            running: base.clone(),
            committed,
            stops,
            failures,
            behind: BTreeMap::new(),
            changed,
            is_shallow: history.as_ref().is_some_and(|it| it.ancestry.is_shallow()),
            rejected_updates: in_head,
        };
        // A cluster file with an unavailable package may well compile in the cluster.
        if !backlog.stops.base.is_empty() && complete.base().packages().unavailable().is_none() {
            backlog.look_back(&revisions.base, history.as_mut(), in_base, control)?;
        }
        Ok(backlog)
    }

    /// Goes from parents to children, because the applied objects of a parent define its children.
    fn look_back(
        &mut self,
        base: &Revision<'_>,
        mut history: Option<&mut History<'_>>,
        mut known: Stops,
        control: &Control,
    ) -> Result<(), Error> {
        let mut stops = self.stops.base.clone();

        // Only the program shows since when one of its policies rejects an object.
        let may_be_policy = |it: &Stop| !it.is_certain && matches!(it.cause, Cause::Rejected(_));
        if let Some(history) = &mut history
            && stops.values().any(may_be_policy)
        {
            history.control.skips_programs = control.skips_programs;
        }

        loop {
            let next = self.select(&stops, base);
            if next.is_empty() {
                return Ok(());
            }

            let mut redefined = BTreeSet::new();
            for name in next {
                let stop = stops[&name].clone();
                let inventory = history
                    .as_deref_mut()
                    .and_then(|history| self.inventory(history, &name, &stop));
                if inventory
                    .as_ref()
                    .is_some_and(|it| self.has_children(&name, it))
                {
                    redefined.insert(name.entrypoint.clone());
                }

                let stays_stopped = self.outlasts_change(&name, &stop);
                known.insert(name.clone(), stop.clone());
                self.behind.insert(
                    name,
                    Behind {
                        stop,
                        inventory,
                        stays_stopped,
                    },
                );
            }
            if redefined.is_empty() || self.running.snapshot.packages().file.is_some() {
                continue;
            }

            // The applied objects have no fault, so their stops must be carried over.
            let snapshot = pins::running(self, base, |_| true)?
                .snapshot
                .resuming(|_, _| true);
            stops.retain(|name, _| !redefined.contains(&name.entrypoint));
            for graph in redefined
                .iter()
                .filter_map(|path| snapshot.graph_of(path, control))
            {
                stops.append(&mut stops::of_graph(&graph, &known, control.today));
            }
            self.running = Components::new(&snapshot);
        }
    }

    /// Whether a component with a stop applies nothing of the head either.
    fn outlasts_change(&self, name: &Name, stop: &Stop) -> bool {
        // Whoever resumes a component must learn all that waits in it, including a fault.
        let is_own_suspension = stop.is_suspension() && stop.origin == name.key;
        let in_head = self.stops.head.get(name);
        if in_head.is_some_and(|it| it.has_same_cause(stop) || it.is_certain && !is_own_suspension)
        {
            return true;
        }
        if !self.keeps_old_spec(name) {
            return false;
        }

        // A repair of its `spec` cannot arrive, unlike one of its files or of a dependency.
        if stop.origin == name.key {
            is_own_suspension || !self.has_new_files(name)
        } else {
            self.stops.head.contains_key(&name.with_key(&stop.origin))
        }
    }

    /// Returns the outermost stopped components that the change touches or unblocks.
    fn select(&self, stops: &Stops, base: &Revision<'_>) -> BTreeSet<Name> {
        let (running, head) = (&self.running, &self.committed.head);

        // The children of a stopped component go on with the `spec` that it has applied last.
        let mut touched = running.differing(head);
        touched.extend(running.names().filter(|it| self.has_new_files(it)).cloned());
        touched.extend(Vec::from_iter(
            touched.iter().flat_map(|it| running.ancestors(it)),
        ));

        let unread_anywhere = LazyCell::new(|| self.edits_unread_manifest(None, base));
        let parents = self.parents();

        let mut selected = BTreeSet::new();
        for name in stops.keys().filter(|it| !self.behind.contains_key(it)) {
            // An unavailable component, or a removed cluster, is not compared at all.
            let side = if stops[name].cause == Cause::MissingReference {
                head
            } else {
                running
            };
            let is_unavailable = side
                .get(name)
                .is_none_or(|it| matches!(it.state, State::Opaque(_)));
            if is_unavailable || head.snapshot.entrypoint(&name.entrypoint).is_none() {
                continue;
            }

            // In a fleet, most files are unread in some cluster. That counts only for a component
            // which is known to define Kustomizations.
            let may_have_dropped_child = || {
                if parents.contains(name) {
                    self.edits_unread_manifest(Some(&name.entrypoint), base)
                } else {
                    !name.key.kind.installs_chart() && *unread_anywhere
                }
            };
            let is_lifted = !self
                .stops
                .head
                .get(name)
                .is_some_and(|it| it.has_same_cause(&stops[name]));
            if touched.contains(name) || is_lifted || may_have_dropped_child() {
                selected.insert(name);
            }
        }

        let is_outermost = |name: &Name| {
            !running
                .ancestors(name)
                .iter()
                .any(|it| selected.contains(it))
        };
        selected
            .iter()
            .copied()
            .filter(|name| is_outermost(name))
            .cloned()
            .collect()
    }

    /// Whether the change edits a manifest that no component reads. One that Git has dropped, and
    /// that its stopped parent has not pruned, may still do so.
    fn edits_unread_manifest(&self, entrypoint: Option<&EcoString>, base: &Revision<'_>) -> bool {
        let components = &self.committed.base;
        let names = components
            .names()
            .filter(|it| entrypoint.is_none_or(|path| it.entrypoint == *path));
        let read = BTreeSet::from_iter(
            names
                .filter_map(|it| components.files(it))
                .flat_map(|it| it.read()),
        );

        self.changed
            .iter()
            .any(|path| !read.contains(path) && is_manifest(base.project.tree(), path))
    }

    /// Returns the components that are known to define Kustomizations.
    fn parents(&self) -> BTreeSet<Name> {
        let nested = self
            .running
            .names()
            .filter(|it| !it.key.kind.installs_chart());
        nested.filter_map(|it| self.running.parent(it)).collect()
    }

    /// Returns the entrypoints in which a stopped component may have dropped a child, each with
    /// whether that is one of [`Backlog::parents`].
    pub fn stopped_entrypoints(&self) -> BTreeMap<EcoString, bool> {
        let (parents, mut found) = (self.parents(), BTreeMap::<_, bool>::new());
        for name in self.stops.base.keys() {
            if parents.contains(name) || !name.key.kind.installs_chart() {
                *found.entry(name.entrypoint.clone()).or_default() |= parents.contains(name);
            }
        }
        found
    }

    fn inventory(&self, history: &mut History<'_>, name: &Name, stop: &Stop) -> Option<Inventory> {
        let ancestors = &self.running.ancestors(name);

        // A stop that the base does not have lies in the `spec` that an ancestor has applied last.
        let is_in_base = self
            .stops
            .base
            .get(name)
            .is_some_and(|it| it.has_same_cause(stop));
        let mut inventories = ancestors.iter().filter_map(|it| self.inventory_of(it));
        let start = match inventories.next() {
            Some(inventory)
                if !is_in_base && !self.running.has_same_spec(&self.committed.base, name) =>
            {
                inventory.distance
            }
            _ => 0,
        };

        let mut found = Search::new(history, name, ancestors).run(start, stop.clone())?;
        if stop.cause == Cause::Build {
            let hidden = updates::find_hidden(history, found.distance, name, &self.committed.head);
            if !hidden.is_empty() {
                history.updates.extend(hidden);
                found = Search::new(history, name, ancestors).run(start, stop.clone())?;
            }
        }

        let subject = Subject {
            name,
            ancestors,
            stop,
            base: &self.running,
            head: &self.committed.head,
        };
        Inventory::new(history, &subject, &found)
    }

    fn has_children(&self, name: &Name, inventory: &Inventory) -> bool {
        [&self.running, &inventory.commit.components]
            .into_iter()
            .any(|components| {
                components
                    .names()
                    .any(|it| components.parent(it).as_ref() == Some(name))
            })
    }

    pub fn inventory_of(&self, name: &Name) -> Option<&Inventory> {
        self.behind.get(name)?.inventory.as_ref()
    }

    pub fn stays_stopped(&self, name: &Name) -> bool {
        self.behind.get(name).is_some_and(|it| it.stays_stopped)
    }

    /// Whether the change resumes a component whose applied objects are known.
    pub fn resumes(&self, name: &Name) -> bool {
        self.behind.get(name).is_some_and(|it| {
            it.stop.is_suspension() && !it.stays_stopped && it.inventory.is_some()
        })
    }

    /// Whether the head has a `spec` for a component that its parent cannot apply.
    pub fn keeps_old_spec(&self, name: &Name) -> bool {
        self.running
            .parent(name)
            .is_some_and(|parent| self.stays_stopped(&parent))
            && !self.running.has_same_spec(&self.committed.head, name)
    }

    /// Returns the components that build new files with another `spec` or other variables than Git
    /// has, because an ancestor stays stopped.
    pub fn with_old_specs(&self) -> BTreeSet<Name> {
        if !self
            .behind
            .values()
            .any(|it| it.stays_stopped && it.inventory.is_some())
        {
            return BTreeSet::new();
        }

        let mut names = self.running.differing(&self.committed.base);
        names.extend(
            self.running
                .names()
                .filter(|it| self.keeps_old_spec(it))
                .cloned(),
        );
        names.retain(|name| {
            let is_below_stop = self
                .running
                .ancestors(name)
                .iter()
                .any(|it| self.stays_stopped(it));
            is_below_stop && !self.stays_stopped(name) && self.has_new_files(name)
        });
        names
    }

    /// Whether a stop goes back to a component that fails in the base already.
    pub fn is_old(&self, name: &Name, stop: &Stop) -> bool {
        self.failures.contains_key(&name.with_key(&stop.origin)) || self.stays_stopped(name)
    }

    /// Whether the change touches a file that a component reads itself.
    pub fn has_new_files(&self, name: &Name) -> bool {
        self.running.reads_any(name, &self.changed)
            || self.committed.head.reads_any(name, &self.changed)
    }
}

/// Whether a file is a kustomization file, or has objects.
pub(crate) fn is_manifest(tree: &vfs::Tree, path: &str) -> bool {
    (path.ends_with(".yaml") || path.ends_with(".yml"))
        && tree.read(path).is_ok_and(|bytes| {
            crate::review::is_kustomization(path)
                || !super::unbuilt::parse_objects(&bytes).is_empty()
        })
}
