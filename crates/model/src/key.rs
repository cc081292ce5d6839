//! Keys and indices that identify components and their objects.

use ecow::EcoString;

use crate::ComponentKind;

/// The key of a component within one entrypoint. Prints as `namespace/name` for a Kustomization
/// and as `Kind/namespace/name` otherwise.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ComponentKey {
    /// Kind of the Flux object.
    pub kind: ComponentKind,
    /// Namespace of the Flux object.
    pub namespace: EcoString,
    /// Name of the Flux object.
    pub name: EcoString,
}

impl std::fmt::Display for ComponentKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.kind != ComponentKind::Kustomization {
            write!(f, "{}/", self.kind)?;
        }
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

/// An index into [`RenderedEntrypoint::components`](crate::RenderedEntrypoint::components).
///
/// It is valid for one rendering only. Use [`ComponentKey`] to compare revisions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ComponentId(usize);

impl ComponentId {
    /// Wraps an index.
    pub fn new(index: usize) -> Self {
        ComponentId(index)
    }

    /// Returns the index.
    pub fn index(self) -> usize {
        self.0
    }

    /// Returns the ID of the object at `index` in this component.
    pub fn object(self, index: usize) -> ObjectId {
        ObjectId {
            component: self,
            index,
        }
    }
}

/// The ID of a rendered object within one entrypoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ObjectId {
    component: ComponentId,
    index: usize,
}

impl ObjectId {
    /// Returns the component that applies the object.
    pub fn component(self) -> ComponentId {
        self.component
    }

    /// Returns the index into [`Component::objects`](crate::Component::objects).
    pub fn index(self) -> usize {
        self.index
    }
}
