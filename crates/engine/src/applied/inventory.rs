//! Derives the objects that a stopped component has in the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use ecow::EcoString;
use model::{Component, Identity, Object, Rendered, State};
use transition::internal::{KEEP, may_hold_data};

use super::components::{Components, Name, is_same};
use super::history::{Commit, History};
use super::search::{Found, NEAR};
use super::stops::{Cause, Stop, is_in_first_stages};

/// The identity of an object across revisions: without its version, and the hash of a generator.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ObjectKey(Identity);

impl ObjectKey {
    pub fn new(identity: &Identity) -> Self {
        let is_generated = matches!(&*identity.kind, "ConfigMap" | "Secret");
        let stem = model::internal::without_hash(&identity.name).filter(|_| is_generated);
        ObjectKey(Identity {
            version: EcoString::new(),
            name: stem.map_or_else(|| identity.name.clone(), EcoString::from),
            ..identity.clone()
        })
    }
}

/// The objects of a component. A hook can have the key of another object.
pub(super) struct Objects<'a>(BTreeMap<ObjectKey, Vec<&'a Arc<Object>>>);

impl<'a> Objects<'a> {
    pub fn new(objects: impl IntoIterator<Item = &'a Arc<Object>>) -> Self {
        let mut by_key: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for object in objects {
            by_key
                .entry(ObjectKey::new(&object.identity))
                .or_default()
                .push(object);
        }
        Objects(by_key)
    }

    pub fn has(&self, object: &Object) -> bool {
        !self.versions(object).is_empty()
    }

    fn versions(&self, object: &Object) -> &[&'a Arc<Object>] {
        self.0
            .get(&ObjectKey::new(&object.identity))
            .map_or(&[], Vec::as_slice)
    }

    /// Whether both have the same version of an object, or neither has one.
    pub fn agree_on(&self, other: &Objects<'_>, object: &Object) -> bool {
        let (own, other) = (self.versions(object), other.versions(object));
        own.len() == other.len()
            && own
                .iter()
                .zip(other)
                .all(|(one, other)| is_same(one, other))
    }
}

/// What a stopped component has in the cluster, and would prune.
pub(super) struct Inventory {
    /// The last commit that it has applied in full.
    pub commit: Rc<Commit>,
    pub distance: usize,
    /// The later commits that some of the objects are from.
    pub later: Vec<Rc<Commit>>,
    pub objects: Vec<Arc<Object>>,
    /// Whether the stop is certain. Otherwise the cluster may run the base.
    pub is_certain: bool,
}

/// A stopped component, and the revisions around it.
pub(super) struct Subject<'a> {
    pub name: &'a Name,
    pub ancestors: &'a [Name],
    pub stop: &'a Stop,
    /// The base, with the applied objects of the ancestors.
    pub base: &'a Components,
    pub head: &'a Components,
}

impl Inventory {
    /// Returns `None` if the commit that was found does not show the objects of the component.
    pub fn new(history: &mut History<'_>, subject: &Subject<'_>, found: &Found) -> Option<Self> {
        let commit = history.commit(found.distance)?;
        let objects = match commit.components.get(subject.name).map(|it| &it.state) {
            Some(State::Rendered(all) | State::Partial(all, _)) => all.objects.clone(),
            Some(State::Opaque(_) | State::Failed(_)) => return None,
            None => {
                // It has never applied anything, unless an unavailable source hides it.
                let nearest = subject
                    .ancestors
                    .iter()
                    .find_map(|it| commit.components.get(it))?;
                nearest.is_rendered().then(Vec::new)?
            }
        };

        let mut inventory = Inventory {
            commit,
            distance: found.distance,
            later: Vec::new(),
            objects,
            is_certain: found.is_certain && !may_be_forced(history, subject, found),
        };
        inventory.add_race(history, subject, &found.first_stop);
        inventory.add_partial_applies(history, subject);
        inventory.add_adopted(subject);

        // Data must not count as never created merely because fluxlint lacks an input.
        if !inventory.is_certain {
            let objects = subject.base.objects(subject.name).iter();
            inventory.add_missing(
                objects.filter(|it| may_hold_data(subject.base.snapshot.catalog(), it)),
            );
        }
        Some(inventory)
    }

    fn add_missing<'a>(&mut self, others: impl Iterator<Item = &'a Arc<Object>>) {
        let own = Objects::new(&self.objects);
        let missing = Vec::from_iter(others.filter(|it| !own.has(it)).cloned());
        self.objects.extend(missing);
    }

    /// A Kustomization usually applies the commit that stops it through its `spec`, because it sees
    /// that commit before its parent has applied it. So the objects of that commit may exist, while
    /// its protections are not certain.
    fn add_race(&mut self, history: &mut History<'_>, subject: &Subject<'_>, first_stop: &Stop) {
        let Some(next) = history.commit(self.distance - 1) else {
            return;
        };
        let (old, new) = (
            self.commit.components.get(subject.name),
            next.components.get(subject.name),
        );
        if !old
            .zip(new)
            .is_some_and(|(old, new)| comes_late(first_stop, old, new))
        {
            return;
        }

        // Below a stopped parent, it goes on with its old `spec` until that is repaired.
        let name = subject.name;
        for distance in (0..self.distance).rev().take(NEAR) {
            let Some(commit) = history.commit(distance) else {
                break;
            };
            self.add_possible(commit.components.objects(name));
            let parent = commit.components.parent(name);
            self.later.push(commit);

            let stops = history.stops(distance, &name.entrypoint);
            if !parent.is_some_and(|it| stops.contains_key(&it)) {
                return;
            }
        }
        self.is_certain = false;
    }

    /// Adds objects that may have been applied. Of two versions, the unprotected one counts.
    fn add_possible(&mut self, objects: &[Arc<Object>]) {
        let possible = Objects::new(objects);
        for object in self.objects.iter_mut().filter(|it| is_protected(it)) {
            if let Some(unprotected) = possible
                .versions(object)
                .iter()
                .find(|it| !is_protected(it))
            {
                *object = Arc::clone(unprotected);
            }
        }
        self.add_missing(objects.iter());
    }

    /// Takes over the versions that the failed attempts have applied.
    fn add_partial_applies(&mut self, history: &mut History<'_>, subject: &Subject<'_>) {
        let Subject {
            name,
            stop,
            base,
            head,
            ..
        } = *subject;
        let is_release = name.key.kind.installs_chart();
        let remaining = Objects::new(head.objects(name));

        // The commits in between matter for the protection of what is deleted.
        let is_at_stake = |it: &Arc<Object>| {
            !remaining.has(it) && (is_release || is_in_first_stages(&it.identity))
        };
        if self.distance > NEAR {
            // Too many commits to render, and any of them can have removed it.
            for object in &mut self.objects {
                if is_at_stake(object) && stop.lets_through(object) {
                    *object = without_protection(object);
                }
            }
        } else if self.objects.iter().any(is_at_stake) {
            for distance in (1..self.distance).rev() {
                if let Some(stop) = history.stop(distance, name, subject.ancestors)
                    && let Some(commit) = history.commit(distance)
                {
                    self.update(commit.components.objects(name), &stop);
                    self.later.push(commit);
                }
            }
        }
        self.update(base.objects(name), stop);

        // An object that a failed attempt has created is in no inventory, and so outlives its removal.
        // But Helm uninstalls the latest attempt, and upgrades from it if none has succeeded.
        let is_tracked = is_release && (head.get(name).is_none() || self.objects.is_empty());
        let created = base.objects(name).iter().filter(|it| stop.lets_through(it));
        self.add_missing(created.filter(|it| is_tracked || remaining.has(it)));
    }

    fn update(&mut self, attempt: &[Arc<Object>], stop: &Stop) {
        let attempt = Objects::new(attempt);
        for object in &mut self.objects {
            if let [new] = attempt.versions(object)
                && new.identity.name == object.identity.name
                && stop.lets_through(new)
            {
                *object = Arc::clone(new);
            }
        }
    }

    /// Adds the objects that it will take over from a component which had applied them, and may have
    /// left them behind.
    fn add_adopted(&mut self, subject: &Subject<'_>) {
        let in_base = Objects::new(subject.base.objects(subject.name));
        let in_head = Objects::new(subject.head.objects(subject.name));

        let commit = self.commit.clone();
        let earlier = commit.components.all_objects(&subject.name.entrypoint);
        let mut seen = BTreeSet::new();
        self.add_missing(earlier.filter(|it| {
            in_base.has(it) && in_head.has(it) && seen.insert(ObjectKey::new(&it.identity))
        }));
    }

    /// Returns the result of a component that has these objects.
    pub fn state(&self, name: &Name) -> State {
        with_objects(self.commit.components.get(name), self.objects.clone())
    }

    /// Returns the old side for a component that stays stopped: the applied version of each object
    /// that the change touches. The other waiting changes are for the repair's review to report.
    pub fn touched_state(
        &self,
        name: &Name,
        base: &Components,
        head: &Components,
        still_rejected: &BTreeSet<Identity>,
    ) -> State {
        let (old, new) = (
            Objects::new(base.objects(name)),
            Objects::new(head.objects(name)),
        );

        // Against its applied version, the old fault of an object would count as new.
        let is_touched =
            |it: &Object| !old.agree_on(&new, it) && !still_rejected.contains(&it.identity);
        let untouched = base.objects(name).iter().filter(|it| !is_touched(it));
        let touched = self.objects.iter().filter(|it| is_touched(it));
        with_objects(base.get(name), untouched.chain(touched).cloned().collect())
    }
}

fn is_protected(object: &Object) -> bool {
    object.is_marked(KEEP.0, KEEP.1)
}

fn without_protection(object: &Object) -> Arc<Object> {
    let mut object = object.clone();
    let node = Arc::make_mut(&mut object.node);
    node.remove_path(&["metadata", "labels", KEEP.0]);
    node.remove_path(&["metadata", "annotations", KEEP.0]);
    node.remove_path(&["metadata", "annotations", "helm.sh/resource-policy"]);
    Arc::new(object)
}

/// Returns a result that is as complete as that of a component, with other objects.
fn with_objects(component: Option<&Component>, objects: Vec<Arc<Object>>) -> State {
    match component.map(|it| &it.state) {
        Some(State::Partial(_, reason)) => State::Partial(Rendered { objects }, reason.clone()),
        _ => State::Rendered(Rendered { objects }),
    }
}

/// Whether a stop reaches a Kustomization only through the new `spec` of itself or a dependency.
pub(super) fn comes_late(stop: &Stop, old: &Component, new: &Component) -> bool {
    let is_new = |entry: &model::Dependency| {
        let mut earlier = old.spec.depends_on().iter();
        !earlier.any(|it| it.name == entry.name && it.namespace == entry.namespace)
    };
    let mut entries = new.spec.depends_on().iter();
    let has_new_dependency =
        entries.any(|entry| stop.dependency == Some(entry.span) && is_new(entry));

    new.path().is_some()
        && (stop.is_suspension() || has_new_dependency || stop.cause == Cause::MissingReference)
}

/// Whether somebody may have ended the stop by replacing an object, as people often do.
fn may_be_forced(history: &History<'_>, subject: &Subject<'_>, found: &Found) -> bool {
    let mut updates = history.updates.iter().filter(|it| !it.is_undone);
    updates.any(|update| {
        let cause = Cause::RejectedUpdate(update.object.clone());
        update.owner.entrypoint == subject.name.entrypoint
            && (subject.stop.cause == cause || found.first_stop.cause == cause)
    })
}
