//! Finds the same component in several revisions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ecow::EcoString;
use flux::internal::ComponentFiles;
use model::{Component, ComponentId, ComponentKey, Object, RenderedEntrypoint};

use crate::Snapshot;

/// The identity of a component across revisions.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name {
    pub entrypoint: EcoString,
    pub key: ComponentKey,
    /// The cluster that contains its Flux object.
    home: EcoString,
}

impl Name {
    pub fn new(rendered: &RenderedEntrypoint, component: &Component) -> Self {
        Name {
            entrypoint: rendered.entrypoint.clone(),
            key: component.key.clone(),
            home: component.home.clone(),
        }
    }

    /// Returns another component of the same cluster.
    pub fn with_key(&self, key: &ComponentKey) -> Self {
        Name {
            key: key.clone(),
            ..self.clone()
        }
    }

    /// Returns the component that an entry of this one's `dependsOn` names.
    pub fn dependency(&self, dependency: &model::Dependency) -> Self {
        let mut name = self.clone();
        name.key.namespace = dependency.namespace.clone();
        name.key.name = dependency.name.clone();
        name
    }
}

/// The components of a snapshot by their names.
#[derive(Clone)]
pub(super) struct Components {
    pub snapshot: Snapshot,
    ids: BTreeMap<Name, ComponentId>,
}

impl Components {
    pub fn new(snapshot: &Snapshot) -> Self {
        let mut ids = BTreeMap::new();
        for rendered in snapshot.entrypoints() {
            ids.extend(
                rendered
                    .iter()
                    .map(|(id, it)| (Name::new(rendered, it), id)),
            );
        }
        Components {
            snapshot: snapshot.clone(),
            ids,
        }
    }

    pub fn names(&self) -> impl Iterator<Item = &Name> {
        self.ids.keys()
    }

    pub fn id(&self, name: &Name) -> Option<ComponentId> {
        self.ids.get(name).copied()
    }

    pub fn get(&self, name: &Name) -> Option<&Component> {
        self.snapshot
            .entrypoint(&name.entrypoint)?
            .component(self.id(name)?)
    }

    pub fn objects(&self, name: &Name) -> &[Arc<Object>] {
        self.get(name).map_or(&[], Component::objects)
    }

    /// Iterates over the objects of all components of an entrypoint.
    pub fn all_objects(&self, entrypoint: &str) -> impl Iterator<Item = &Arc<Object>> {
        let rendered = self.snapshot.entrypoint(entrypoint).into_iter();
        rendered
            .flat_map(|it| &it.components)
            .flat_map(Component::objects)
    }

    pub fn files(&self, name: &Name) -> Option<&ComponentFiles> {
        self.snapshot.files(&name.entrypoint, self.id(name)?)
    }

    pub fn parent(&self, name: &Name) -> Option<Name> {
        let rendered = self.snapshot.entrypoint(&name.entrypoint)?;
        let parent = rendered.components.get(*self.get(name)?.parents.first()?)?;
        Some(Name::new(rendered, parent))
    }

    /// Returns the parent of a component, its parent, and so on.
    pub fn ancestors(&self, name: &Name) -> Vec<Name> {
        let mut ancestors: Vec<Name> = Vec::new();
        while let Some(parent) = self.parent(ancestors.last().unwrap_or(name)) {
            // Two components can apply each other.
            if parent == *name || ancestors.contains(&parent) {
                break;
            }
            ancestors.push(parent);
        }
        ancestors
    }

    /// Whether the build of a component reads or looks for one of the sorted `paths`.
    pub fn reads_any(&self, name: &Name, paths: &[EcoString]) -> bool {
        self.files(name).is_some_and(|files| {
            files
                .read()
                .chain(files.probed())
                .any(|path| paths.binary_search(&path).is_ok())
        })
    }

    /// Whether a component has the same Flux object in another revision.
    pub fn has_same_spec(&self, other: &Components, name: &Name) -> bool {
        let (Some(own), Some(other)) = (self.get(name), other.get(name)) else {
            return false;
        };
        own.field(&["spec"]) == other.field(&["spec"])
    }

    /// Whether a component has the same objects in another revision.
    pub fn has_same_objects(&self, other: &Components, name: &Name) -> bool {
        let (own, other) = (self.objects(name), other.objects(name));
        own.len() == other.len()
            && own
                .iter()
                .zip(other)
                .all(|(one, other)| is_same(one, other))
    }

    /// Returns the components whose `spec` or objects differ in another revision, or that only one has.
    pub fn differing(&self, other: &Components) -> BTreeSet<Name> {
        let is_unchanged =
            |name| self.has_same_spec(other, name) && self.has_same_objects(other, name);
        let changed = self.names().filter(|name| !is_unchanged(name));
        let added = other.names().filter(|name| self.id(name).is_none());
        changed.chain(added).cloned().collect()
    }
}

pub(super) fn is_same(one: &Object, other: &Object) -> bool {
    Arc::ptr_eq(&one.node, &other.node) || one.node == other.node
}
