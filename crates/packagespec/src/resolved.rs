//! The result of resolution.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use yaml::{Node, Span, Text};

use crate::{Diagnostic, ImportSpec, Package};

/// The identity of an instance or import. Displays as `namespace/name`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct InstanceId {
    /// The namespace.
    pub namespace: Text,
    /// The name, unique in the namespace.
    pub name: Text,
}

impl InstanceId {
    /// Creates an identity.
    pub fn new(namespace: &str, name: &str) -> Self {
        InstanceId {
            namespace: namespace.into(),
            name: name.into(),
        }
    }
}

impl fmt::Display for InstanceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

/// The instances to build, with their dependencies bound. Instances may depend on each other
/// mutually; only a cycle between their resources is an error.
#[derive(Clone, Debug)]
pub struct Resolved {
    /// The enabled instances, sorted by identity.
    pub instances: Vec<Instance>,
    /// The imports that no instance replaces, bound or not, sorted by identity.
    pub imports: Vec<Import>,
    /// Sorted errors and warnings. After an error, bindings may be missing and config invalid.
    pub diagnostics: Vec<Diagnostic>,
}

/// An enabled instance of a package.
#[derive(Clone, Debug)]
pub struct Instance {
    /// The identity.
    pub id: InstanceId,
    /// Its key in `instances`, or its package's entry in `availablePackages`.
    pub span: Span,
    /// The package.
    pub package: Arc<Package>,
    /// The validated config, including injected values and defaults.
    pub config: Node,
    /// The binding of each need.
    pub bindings: BTreeMap<Text, Binding>,
}

/// The value of one need.
#[derive(Clone, Debug)]
pub struct Binding {
    /// What provides it.
    pub provider: Provider,
    /// The entry in `deps`, or else in `needs`.
    pub span: Span,
}

/// The target of a binding.
#[derive(Clone, Debug, PartialEq)]
pub enum Provider {
    /// An index into [`Resolved::instances`].
    Instance(usize),
    /// An index into [`Resolved::imports`].
    Import(usize),
    /// The default of an optional need.
    Default(Node),
}

/// A pre-existing object, declared in the cluster file, an interface or a flavor.
#[derive(Clone, Debug)]
pub struct Import {
    /// The identity.
    pub id: InstanceId,
    /// The location of its key.
    pub span: Span,
    /// The declaration.
    pub spec: ImportSpec,
    /// Whether it comes from a flavor.
    pub fallback: bool,
}
