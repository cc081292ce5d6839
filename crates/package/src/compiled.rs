//! The result of compilation.

use packagespec::{Diagnostic, InstanceId};
use yaml::{Node, Span, Text};

/// The objects of a cluster and the acyclic graph of their dependencies.
#[derive(Clone, Debug)]
pub struct Compiled {
    /// The cluster's name.
    pub name: Text,
    /// The instances, sorted by identity.
    pub instances: Vec<Instance>,
    /// The objects, in a deterministic but not topological order.
    pub objects: Vec<Object>,
    /// The Services whose addresses reach each workload.
    pub connections: Vec<Connection>,
    /// The input of network policies, whether or not the cluster includes them.
    pub network: netpol::Network,
    /// Sorted warnings and details for verbose output.
    pub diagnostics: Vec<Diagnostic>,
}

/// An instance of a package. It is ready once all its objects are.
#[derive(Clone, Debug)]
pub struct Instance {
    /// The identity.
    pub id: InstanceId,
    /// Its location in the cluster file.
    pub span: Span,
    /// The package's name.
    pub package: Text,
    /// The package's version.
    pub version: Option<Text>,
    /// Indices into [`Compiled::objects`].
    pub objects: Vec<usize>,
}

/// An object to apply or to wait for.
#[derive(Clone, Debug)]
pub struct Object {
    /// The unique logical ID: `namespace/instance/resource`, followed by `/Kind/name` for the
    /// objects of a loop, chart or kustomization. A custom kind has its group, and a name in
    /// another namespace has that namespace.
    pub id: Text,
    /// An index into [`Compiled::instances`]. Generated Namespaces and imports have none.
    pub instance: Option<usize>,
    /// The manifest. It has a namespace unless it is cluster-scoped. An object that is not
    /// [managed](Role::is_managed) has only its type and name, and a Service its `spec`.
    pub manifest: Node,
    /// The location of its declaration.
    pub span: Span,
    /// Why it is in the graph.
    pub role: Role,
    /// A CEL expression over `object`, from `readyWhen` or else from its CRD's `readiness`.
    pub readiness: Option<Text>,
    /// On a CRD: the readiness rule of its custom resources.
    pub kind_readiness: Option<Text>,
    /// The direct dependencies. A target repeats if several fields lead to it.
    pub edges: Vec<Edge>,
}

impl Object {
    pub(crate) fn new(id: impl Into<Text>, manifest: Node, span: Span, role: Role) -> Self {
        Object {
            id: id.into(),
            instance: None,
            manifest,
            span,
            role,
            readiness: None,
            kind_readiness: None,
            edges: Vec::new(),
        }
    }

    /// Whether it has this kind of the core group.
    pub(crate) fn is(&self, kind: &str) -> bool {
        self.kind() == kind && self.api_version() == "v1"
    }

    /// Whether it is a ConfigMap or Secret.
    pub(crate) fn has_keys(&self) -> bool {
        self.is("ConfigMap") || self.is("Secret")
    }

    pub(crate) fn is_crd(&self) -> bool {
        self.kind() == "CustomResourceDefinition" && self.group() == "apiextensions.k8s.io"
    }

    /// Whether it is a Namespace or CRD.
    pub(crate) fn is_container(&self) -> bool {
        self.is("Namespace") || self.is_crd()
    }

    /// Returns the identity in the cluster.
    pub(crate) fn key(&self) -> [Text; 4] {
        [self.group(), self.kind(), self.namespace(), self.name()].map(Text::from)
    }

    /// Returns the objects that edges of one kind lead to.
    pub(crate) fn targets(&self, kind: EdgeKind) -> impl Iterator<Item = (usize, &Edge)> {
        self.edges.iter().filter_map(move |edge| match edge.target {
            Target::Object(target) if edge.kind == kind => Some((target, edge)),
            _ => None,
        })
    }

    /// Returns the API group and version.
    pub fn api_version(&self) -> &str {
        self.manifest.str_at(&["apiVersion"]).unwrap_or_default()
    }

    /// Returns the API group, which is empty for the core group.
    pub fn group(&self) -> &str {
        self.api_version()
            .split_once('/')
            .map_or("", |(group, _)| group)
    }

    /// Returns the kind.
    pub fn kind(&self) -> &str {
        self.manifest.str_at(&["kind"]).unwrap_or_default()
    }

    /// Returns the namespace, which is empty for a cluster-scoped object.
    pub fn namespace(&self) -> &str {
        self.manifest
            .str_at(&["metadata", "namespace"])
            .unwrap_or_default()
    }

    /// Returns the name.
    pub fn name(&self) -> &str {
        self.manifest
            .str_at(&["metadata", "name"])
            .unwrap_or_default()
    }
}

/// The origin of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    /// A resource of a package.
    Resource,
    /// A post hook of a package.
    PostHook,
    /// The generated Namespace of instances.
    Namespace,
    /// A generated NetworkPolicy.
    Policy,
    /// An import that is used, or a `secretRef`.
    Import {
        /// The keys that a Secret or ConfigMap must have.
        keys: Vec<Text>,
    },
    /// A `crdRef`.
    CrdRef {
        /// The versions that the CRD must serve.
        versions: Vec<Text>,
    },
}

impl Role {
    /// Whether a deployment applies the object rather than waiting for it.
    pub fn is_managed(&self) -> bool {
        !matches!(self, Role::Import { .. } | Role::CrdRef { .. })
    }
}

/// A dependency of an object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Edge {
    /// The dependencies that must be ready first.
    pub target: Target,
    /// The reason.
    pub kind: EdgeKind,
    /// The field that causes it, such as `data.URL` or `requires`.
    pub field: Text,
    /// The expression without `${}`, or the entry of `requires`. Empty for an implied edge. String
    /// literals are masked in Secrets and chart values.
    pub expression: Text,
    /// The location of the field.
    pub span: Span,
}

impl Edge {
    pub(crate) fn implied(object: usize, kind: EdgeKind, field: &str, span: Span) -> Self {
        Edge {
            target: Target::Object(object),
            kind,
            field: field.into(),
            expression: Text::new(),
            span,
        }
    }
}

/// The target of an edge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Target {
    /// An index into [`Compiled::objects`].
    Object(usize),
    /// An index into [`Compiled::instances`]: the whole instance, including its post hooks.
    Instance(usize),
}

/// The reason for an edge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum EdgeKind {
    /// The object reads an output of the target.
    Identity,
    /// The object reads the address of the target, or of a Service that selects it.
    Endpoint,
    /// An entry of `requires`.
    Requires,
    /// An entry of `extraDeps`.
    ExtraDep,
    /// The target is the object's Namespace.
    Namespace,
    /// The target is the object's CRD.
    Crd,
    /// The order of a post hook, inside a chart or kustomization, or of a reference to a managed
    /// object.
    Sequence,
    /// The target is the workload's generated NetworkPolicy.
    Policy,
}

/// A workload's permission to connect to a Service.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Connection {
    /// The workload, as an index into [`Compiled::objects`].
    pub workload: usize,
    /// The Service, as an index into [`Compiled::objects`].
    pub service: usize,
    /// The location of the expression that reads the address.
    pub span: Span,
}
