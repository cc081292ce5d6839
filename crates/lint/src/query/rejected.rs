//! The parts of a change that the API server rejects, and that therefore have no further effect.

use std::collections::{BTreeMap, BTreeSet};

use link::Linked;
use model::{Component, ComponentKey, Identity, Object, ObjectId};
use rustc_hash::FxHashSet;
use transition::Compared;
use transition::internal::may_recreate;
use validation::{Blocks, Diagnostic};

use crate::rules::ids::IMMUTABLE_CHANGE;

/// The rejected objects of each component.
#[derive(Clone, Default)]
pub struct Rejected {
    objects: BTreeMap<ComponentKey, BTreeSet<Identity>>,
    /// The components that apply nothing for another reason.
    stopped: BTreeSet<ComponentKey>,
    /// The objects of the head that are valid, but cannot replace their old version.
    pub updates: Vec<ObjectId>,
}

impl Rejected {
    /// Collects the new and edited objects that are invalid, or whose `updates` are.
    pub fn new(compared: Compared<'_>, head: &Linked<'_>, updates: &[Diagnostic]) -> Self {
        Self::among(
            compared,
            head,
            head.validation.diagnostics.iter().chain(updates),
        )
    }

    pub(crate) fn among<'d>(
        compared: Compared<'_>,
        head: &Linked<'_>,
        diagnostics: impl Iterator<Item = &'d Diagnostic>,
    ) -> Self {
        let transition = compared.transition;
        let edited = transition.edited().map(|it| it.head);
        let edited: FxHashSet<_> = edited.chain(transition.added.iter().copied()).collect();
        let mut rejected = Rejected::default();

        for diagnostic in diagnostics {
            let object = diagnostic.object.filter(|it| edited.contains(it));
            let Some(object) = object.and_then(|it| head.deployed(it)) else {
                continue;
            };

            let blocked = diagnostic.blocked_event(head.config);
            if matches!(blocked, Some(Blocks::Start | Blocks::Apply)) {
                rejected.add_object(object.component, object.identity());
            } else if is_forbidden_update(compared, diagnostic) {
                rejected.add_object(object.component, object.identity());
                rejected.updates.push(object.id);
            }
        }

        rejected
    }

    /// Records a rejected object.
    pub fn add_object(&mut self, owner: &Component, object: &Identity) {
        let objects = self.objects.entry(owner.key.clone()).or_default();
        objects.insert(object.clone());
    }

    /// Records that no object of a component changes.
    pub fn add_stopped(&mut self, component: &Component) {
        self.stopped.insert(component.key.clone());
    }

    /// Whether a component has a rejected object.
    pub fn has_component(&self, component: &Component) -> bool {
        self.objects.contains_key(&component.key)
    }

    /// Whether an object keeps its old version. A Kustomization tries all objects in a dry run
    /// first, while Helm applies the others, and then runs no further hook.
    pub fn contains(&self, owner: &Component, object: &Object) -> bool {
        if self.stopped.contains(&owner.key) {
            return true;
        }

        self.objects.get(&owner.key).is_some_and(|objects| {
            owner.release().is_none()
                || objects.contains(&object.identity)
                || object.hook().is_some_and(|it| !it.contains("pre-"))
        })
    }
}

/// Whether a diagnostic is about an update that fails. It blocks no bootstrap, and `force`
/// overcomes it.
pub(crate) fn is_forbidden_update(compared: Compared<'_>, diagnostic: &Diagnostic) -> bool {
    let mut pairs = compared.transition.paired.iter();
    diagnostic.rule.id == IMMUTABLE_CHANGE
        && diagnostic.level == config::Level::Error
        && !pairs.any(|pair| Some(pair.head) == diagnostic.object && may_recreate(compared, pair))
}
