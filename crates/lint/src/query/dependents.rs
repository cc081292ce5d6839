//! Finds the components that wait for one whose update fails in a running cluster.

use link::Linked;
use model::{Component, ComponentKey, ComponentKind};
use schedule::internal::reachable;
use schedule::{Closure, Selection};

use crate::message::Message;
use crate::phrases;

/// An index of the waits through `dependsOn` and through parents with `wait: true`.
pub(crate) struct Dependents {
    /// The components that directly wait for each component.
    waiting: Vec<Vec<usize>>,
    closure: Closure,
    /// The components of each kind in [`ComponentKind::ALL`].
    kinds: Vec<Selection>,
}

impl Dependents {
    pub(crate) fn new(linked: &Linked<'_>) -> Self {
        let components = &linked.world.components;
        let mut waiting = vec![Vec::new(); components.len()];
        for (at, component) in components.iter().enumerate() {
            let parents = component.parents.iter().copied();
            waiting[at].extend(parents.filter(|parent| {
                linked
                    .component(*parent)
                    .is_some_and(Component::waits_for_all)
            }));

            for entry in component
                .spec
                .depends_on()
                .iter()
                .filter(|entry| !entry.ready_expr)
            {
                let key = ComponentKey {
                    kind: component.key.kind,
                    namespace: entry.namespace.clone(),
                    name: entry.name.clone(),
                };
                if let Some(dependency) = linked.find(&component.home, &key) {
                    waiting[dependency].push(at);
                }
            }
        }

        let closure = Closure::new(&waiting);
        let kinds = ComponentKind::ALL
            .iter()
            .map(|kind| {
                closure.select((0..components.len()).filter(|at| components[*at].key.kind == *kind))
            })
            .collect();

        Dependents {
            waiting,
            closure,
            kinds,
        }
    }

    /// Lists or counts the other components that transitively wait for one, if there are any.
    pub(crate) fn describe(&self, linked: &Linked<'_>, failed: usize) -> Option<Message> {
        let own = linked.component(failed)?.key.kind;
        let counts = ComponentKind::ALL
            .iter()
            .zip(&self.kinds)
            .map(|(kind, all)| {
                (
                    *kind,
                    self.closure.count(&[failed], all) - usize::from(*kind == own),
                )
            });
        phrases::counted_components(linked, counts.collect(), || self.list(failed))
    }

    fn list(&self, failed: usize) -> Vec<usize> {
        let mut found = reachable([failed], |at| self.waiting[at].iter().copied());
        found.retain(|at| *at != failed);
        found
    }
}
