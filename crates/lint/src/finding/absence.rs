//! The resource that a finding misses.

use ecow::{EcoString, eco_format};
use link::ResourceRef;

/// What is known about the resource that a diagnostic misses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Absence {
    /// A running cluster lacks it too.
    Proven,
    /// The cluster's record lacks it. If Git may still provide it, the finding is a warning.
    NotInRecord,
    /// Git suggests a mistake, but someone may have created it by hand.
    Suspicious,
    /// Git only shows that something else must create it.
    Outside(OutsideResource),
}

/// A resource that must come from outside Git.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutsideResource {
    /// The kind, or `CRDs` for those of an API group.
    pub kind: String,
    /// The name in backticks, so that it is redacted as in a message.
    pub name: EcoString,
}

impl OutsideResource {
    pub(crate) fn new(resource: &ResourceRef) -> Self {
        let (kind, name) = match (resource, resource.namespaced_name()) {
            (ResourceRef::Crd { group, .. }, _) => ("CRDs", eco_format!("`{group}`")),
            (_, ("", name)) => (resource.kind(), eco_format!("`{name}`")),
            (_, (namespace, name)) => (resource.kind(), eco_format!("`{namespace}/{name}`")),
        };
        OutsideResource {
            kind: kind.into(),
            name,
        }
    }
}
