//! The components that must apply a change before another one gets its new objects.

use std::collections::BTreeMap;

use model::{Component, ComponentId, ComponentKey, Dependency};
use rustc_hash::FxHashMap;
use transition::Compared;
use yaml::Node;

/// The fields of a Kustomization, HelmRelease or source that select other files.
const SELECTING_FIELDS: [&[&str]; 9] = [
    &["spec", "path"],
    &["spec", "sourceRef", "name"],
    &["spec", "chartRef", "name"],
    &["spec", "chart", "spec", "chart"],
    &["spec", "chart", "spec", "version"],
    &["spec", "chart", "spec", "sourceRef", "name"],
    &["spec", "url"],
    &["spec", "ref"],
    &["spec", "version"],
];

/// Whether the failure of one component stops another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Wait {
    /// It depends on which of them reconciles first.
    Possible,
    Certain,
}

/// The order in which the components of the head can apply a change.
pub(super) struct Prerequisites<'a> {
    compared: Compared<'a>,
    /// The components by the cluster of their Flux object and their key.
    by_key: FxHashMap<(&'a str, ComponentKey), ComponentId>,
    /// The owners of the Flux objects that are new or select other files, by the cluster, kind,
    /// namespace and name of those.
    redirected: FxHashMap<[&'a str; 4], ComponentId>,
}

impl<'a> Prerequisites<'a> {
    pub fn new(compared: Compared<'a>) -> Self {
        let Compared {
            base,
            head,
            transition,
        } = compared;

        let edited = transition
            .edited()
            .map(|pair| (base.object(pair.base), pair.head));
        let added = transition.added.iter().map(|id| (None, *id));

        let mut redirected = FxHashMap::default();
        for (old, id) in edited.chain(added) {
            if let (Some(new), Some(owner)) = (head.object(id), head.component(id.component()))
                && kubeapi::is_flux(&new.identity.group)
                && old.is_none_or(|old| selects_other_files(&old.node, &new.node))
            {
                let own = &new.identity;
                let key = [&*owner.cluster, &own.kind, &own.namespace, &own.name];
                redirected.insert(key, id.component());
            }
        }

        let by_key = head
            .iter()
            .map(|(id, component)| ((&*component.home, component.key.clone()), id))
            .collect();
        Prerequisites {
            compared,
            by_key,
            redirected,
        }
    }

    /// Returns the components whose failure keeps the change from a component.
    pub fn of(&self, id: ComponentId) -> BTreeMap<ComponentId, Wait> {
        let mut found = BTreeMap::new();
        let mut pending = vec![(id, Wait::Certain)];

        while let Some((waiter, so_far)) = pending.pop() {
            for (other, wait) in self.direct(waiter) {
                let wait = wait.min(so_far);
                if found.get(&other).is_none_or(|known| *known < wait) {
                    found.insert(other, wait);
                    pending.push((other, wait));
                }
            }
        }

        found
    }

    fn direct(&self, id: ComponentId) -> Vec<(ComponentId, Wait)> {
        let head = self.compared.head;
        let Some(waiter) = head.component(id) else {
            return Vec::new();
        };

        // A Kustomization applies nothing after a failed dry run, but Helm applies what is valid.
        let mut found = Vec::new();
        for owner in self.owners_of_new_inputs(waiter) {
            if head.component(owner).is_some_and(|it| it.path().is_some()) {
                found.push((owner, Wait::Certain));
            }
        }

        let dependencies = waiter.spec.depends_on().iter();
        found.extend(dependencies.filter_map(|wanted| self.dependency(id, waiter, wanted)));
        found
    }

    /// Returns the components that point a component, or its source, at other files. Without one,
    /// it gets a commit directly from its source, even while its parent fails.
    fn owners_of_new_inputs(&self, component: &Component) -> Vec<ComponentId> {
        let mut keys = Vec::new();
        if let Some(object) = &component.object {
            let own = &object.identity;
            keys.push([&*component.home, &own.kind, &own.namespace, &own.name]);
        }
        if let Some(to) = component.spec.source() {
            keys.push([&*component.home, &to.kind, &to.namespace, &to.name]);
        }

        keys.iter()
            .filter_map(|key| self.redirected.get(key).copied())
            .collect()
    }

    /// Resolves an entry of `dependsOn`, unless a `readyExpr` replaces the readiness check.
    fn dependency(
        &self,
        id: ComponentId,
        waiter: &Component,
        wanted: &Dependency,
    ) -> Option<(ComponentId, Wait)> {
        if wanted.ready_expr {
            return None;
        }

        let mut key = waiter.key.clone();
        (key.namespace, key.name) = (wanted.namespace.clone(), wanted.name.clone());
        let other_id = *self.by_key.get(&(&*waiter.home, key))?;
        let other = self.compared.head.component(other_id)?;

        // A component can reconcile the commit before it has a new dependency.
        let old_id = self.compared.transition.component(id)?.base;
        let old = old_id.and_then(|id| self.compared.base.component(id));
        let is_in_cluster = old.is_none_or(|old| {
            let mut entries = old.spec.depends_on().iter();
            entries.any(|it| it.name == wanted.name && it.namespace == wanted.namespace)
        });

        // kustomize-controller requires a dependency with the same source to have its revision.
        let awaits_commit = waiter.path().is_some()
            && waiter.source == other.source
            && self.owners_of_new_inputs(other).is_empty();

        if is_in_cluster && awaits_commit {
            Some((other_id, Wait::Certain))
        } else {
            Some((other_id, Wait::Possible))
        }
    }
}

fn selects_other_files(old: &Node, new: &Node) -> bool {
    SELECTING_FIELDS
        .iter()
        .any(|path| match (old.path(path), new.path(path)) {
            (Some(old), Some(new)) => !old.same_value(new),
            (old, new) => old.is_some() != new.is_some(),
        })
}
