//! The nodes and edges of a graph.

use std::fmt;

use serde::{Deserialize, Serialize};

/// An object to apply, or a barrier to wait for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Node {
    /// The logical ID, such as `namespace/instance/resource`. It is independent of the content.
    pub id: String,
    /// The instance that contains the node, as `namespace/name`.
    pub instance: Option<String>,
    /// The object in the cluster.
    pub object: ObjectRef,
    /// The operation on the object.
    pub action: Action,
    /// A CEL expression over `object` that replaces the default readiness check of this node.
    pub readiness: Option<String>,
    /// The nodes that must be ready first.
    pub depends_on: Vec<Dependency>,
}

/// The operation of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub enum Action {
    /// Apply the object. PackageInstances are applied too.
    Apply {
        /// JSON with sorted keys. [`Graph::manifest`](crate::Graph::manifest) adds the annotations.
        manifest: String,
        /// Whether deleting the object can lose data.
        stateful: bool,
    },
    /// Wait until an imported object exists. It is never written or deleted.
    AwaitObject {
        /// The keys that a Secret or ConfigMap must have.
        keys: Vec<String>,
    },
    /// Wait until a referenced CRD is established. It is never written or deleted.
    AwaitCrd {
        /// The versions that it must serve.
        versions: Vec<String>,
    },
}

/// An edge to a node that must be ready first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Dependency {
    /// The ID of that node.
    pub id: String,
    /// The effect on the dependent's hash.
    pub kind: DependencyKind,
}

/// The effect of an edge on hashes. All edges order the deployment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum DependencyKind {
    /// The dependent's hash covers that of the dependency.
    Content,
    /// The dependency is a generated NetworkPolicy. It is not hashed, because a new caller would
    /// otherwise change the workload that it calls.
    Policy,
}

/// The address of an object in a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ObjectRef {
    /// Group and version.
    pub api_version: String,
    /// Kind.
    pub kind: String,
    /// Namespace; empty for a cluster-scoped object.
    pub namespace: String,
    /// Name.
    pub name: String,
}

impl ObjectRef {
    /// Returns the API group; empty for the core group.
    pub fn group(&self) -> &str {
        self.api_version
            .split_once('/')
            .map_or("", |(group, _)| group)
    }

    /// Returns group, kind, namespace and name, which identify an object across API versions.
    pub fn key(&self) -> [&str; 4] {
        [self.group(), &self.kind, &self.namespace, &self.name]
    }

    /// Whether the object is the marker that completes an instance.
    pub fn is_package_instance(&self) -> bool {
        self.group() == crate::GROUP && self.kind == "PackageInstance"
    }
}

/// Prints as `Kind/namespace/name`, or `Kind/name` without a namespace.
impl fmt::Display for ObjectRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.namespace.as_str() {
            "" => write!(f, "{}/{}", self.kind, self.name),
            namespace => write!(f, "{}/{namespace}/{}", self.kind, self.name),
        }
    }
}
