//! Decides whether an object in the cluster comes from Git.

use link::{ClusterResourceRef, Linked, ProducedBy, ResourceRef};
use model::{Component, ComponentKey, ComponentKind, Object};

use crate::inventory::{HELM_RELEASE, Inventory, split_kind};
use crate::item::{Applier, Id, Item};
use crate::scope::Scope;

/// The length up to which a chain of owners is followed. The bound guards against cycles.
const MAX_OWNERS: usize = 4;

pub enum Origin<'a> {
    /// Flux applies it.
    Flux,
    /// An operator derives it from this object in Git.
    Derived(&'a Object),
    Outside,
}

/// A cluster beside its rendered entrypoint.
pub struct Ownership<'a> {
    pub linked: &'a Linked<'a>,
    pub scope: &'a Scope<'a>,
    pub inventory: &'a Inventory,
}

impl<'a> Ownership<'a> {
    pub fn origin(&self, kind: &str, item: &Item) -> Origin<'a> {
        if self.scope.objects.contains_key(&item.id(kind)) {
            return Origin::Flux;
        }

        let exports = self.linked.exports.producers(&resource(kind, item));
        for export in exports {
            let component = self.linked.component(export.component);
            let object = export
                .object
                .and_then(|index| component?.objects().get(index));
            match (&export.how, object) {
                (ProducedBy::Derived(_) | ProducedBy::Contract(_), Some(object)) => {
                    return Origin::Derived(object);
                }
                // The component of a recorded root does not make that root a part of Git.
                (ProducedBy::Manifest, None) => {}
                _ => return Origin::Flux,
            }
        }

        // The cluster may run another commit, or a chart that is unavailable here.
        if item
            .appliers
            .iter()
            .any(|applier| self.applies(applier, kind, item))
        {
            return Origin::Flux;
        }
        self.owner_in_git(item)
            .map_or(Origin::Outside, Origin::Derived)
    }

    /// Whether a label of Flux is true. Labels stay on an object that is not pruned, and operators
    /// copy them to what they create.
    fn applies(&self, applier: &Applier, kind: &str, item: &Item) -> bool {
        let id = &applier.id;
        let is_likely = applier.has_written.unwrap_or(item.owners.is_empty());
        let component = self.component(id);
        let Some(live) = self.inventory.get(&id.kind, &id.namespace, &id.name) else {
            let may_be_in_git = component.is_some()
                || !self
                    .linked
                    .world
                    .components
                    .iter()
                    .all(Component::is_rendered);
            return is_likely
                && may_be_in_git
                && !self.inventory.is_complete(&id.kind, &id.namespace);
        };

        // Nothing renders a release that was applied by hand, so its objects are outside Git.
        if component.is_none() && live.appliers.is_empty() {
            return false;
        }

        if let Some(applied) = &live.applied {
            let (kind, group) = split_kind(kind);
            let name = item.name.replace(':', "__");
            return applied.contains(&format!("{}_{name}_{group}_{kind}", item.namespace));
        }

        let is_left_over = id.kind == HELM_RELEASE
            && !item.is_pruned_by_helm
            && component.is_some_and(Component::is_rendered);
        is_likely && !is_left_over
    }

    fn component(&self, id: &Id) -> Option<&'a Component> {
        let key = ComponentKey {
            kind: ComponentKind::from_name(split_kind(&id.kind).0)?,
            namespace: id.namespace.as_str().into(),
            name: id.name.as_str().into(),
        };
        self.linked.component(self.linked.find("", &key)?)
    }

    fn owner_in_git(&self, item: &Item) -> Option<&'a Object> {
        let mut item = item;
        for _ in 0..MAX_OWNERS {
            for owner in &item.owners {
                let global = Id::new(&owner.kind, "", &owner.name);
                let objects = &self.scope.objects;
                if let Some(object) = objects.get(owner).or_else(|| objects.get(&global)) {
                    return Some(object);
                }
            }

            // An export may have more kinds than are read from a cluster, and both must agree.
            let owner = item
                .owners
                .iter()
                .find(|owner| self.scope.kinds.contains(&owner.kind))?;
            item = self
                .inventory
                .get(&owner.kind, &owner.namespace, &owner.name)?;
        }
        None
    }
}

fn resource(kind: &str, item: &Item) -> ClusterResourceRef {
    let (kind, group) = split_kind(kind);
    let identity = model::Identity {
        group: group.into(),
        version: "".into(),
        kind: kind.into(),
        namespace: item.namespace.as_str().into(),
        name: item.name.as_str().into(),
    };
    ClusterResourceRef {
        cluster: "".into(),
        item: ResourceRef::of(&identity),
    }
}
