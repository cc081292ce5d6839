//! References to the resources that components create and require.

use catalog::pods::PodReference;
use ecow::EcoString;
use model::{Component, ComponentKey, ComponentKind, Identity, Reference};

/// A resource that one component creates and another requires.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum ResourceRef {
    /// A namespace.
    Namespace(EcoString),
    /// The CRD that defines a kind.
    Crd {
        /// API group.
        group: EcoString,
        /// Kind.
        kind: EcoString,
    },
    /// Any other object, regardless of its API version.
    Object {
        /// API group; empty for the core group.
        group: EcoString,
        /// Kind.
        kind: EcoString,
        /// Namespace; empty for cluster-scoped objects.
        namespace: EcoString,
        /// Name.
        name: EcoString,
    },
}

impl ResourceRef {
    /// Returns the reference to an object. For a CRD this is the object, not the kind it
    /// defines.
    pub fn of(identity: &Identity) -> ResourceRef {
        // Another group may have a kind of this name too.
        if identity.group.is_empty() && identity.kind == "Namespace" {
            return ResourceRef::Namespace(identity.name.clone());
        }
        ResourceRef::Object {
            group: identity.group.clone(),
            kind: identity.kind.clone(),
            namespace: identity.namespace.clone(),
            name: identity.name.clone(),
        }
    }

    /// Returns the reference to a component's Flux object.
    pub fn component(key: &ComponentKey) -> ResourceRef {
        ResourceRef::Object {
            group: key.kind.group().into(),
            kind: key.kind.name().into(),
            namespace: key.namespace.clone(),
            name: key.name.clone(),
        }
    }

    /// Converts a reference from a pod in `namespace`.
    pub(crate) fn from_pod(reference: &PodReference, namespace: &EcoString) -> ResourceRef {
        ResourceRef::Object {
            group: reference.group.into(),
            kind: reference.kind.into(),
            namespace: if reference.is_class() {
                EcoString::new()
            } else {
                namespace.clone()
            },
            name: reference.name.clone(),
        }
    }

    /// Converts a reference to an object in `group`.
    pub(crate) fn referenced(group: &str, reference: &Reference) -> ResourceRef {
        ResourceRef::Object {
            group: group.into(),
            kind: reference.kind.clone(),
            namespace: reference.namespace.clone(),
            name: reference.name.clone(),
        }
    }

    /// Returns the API group that this resource defines, if it is a CRD in either
    /// representation.
    pub fn defined_group(&self) -> Option<&str> {
        match self {
            ResourceRef::Crd { group, .. } => Some(group),
            ResourceRef::Object {
                group, kind, name, ..
            } if group == "apiextensions.k8s.io" && kind == "CustomResourceDefinition" => {
                name.split_once('.').map(|(_, group)| group)
            }
            _ => None,
        }
    }

    /// Returns the API group, unless this is a namespace or denotes a kind.
    pub(crate) fn object_group(&self) -> Option<&str> {
        match self {
            ResourceRef::Object { group, .. } => Some(group),
            _ => None,
        }
    }

    /// Returns the Kubernetes kind of the resource.
    pub fn kind(&self) -> &str {
        match self {
            ResourceRef::Namespace(_) => "Namespace",
            ResourceRef::Crd { .. } => "CustomResourceDefinition",
            ResourceRef::Object { kind, .. } => kind,
        }
    }

    /// Returns the namespace, which may be empty, and the name. A CRD is named by its kind.
    pub fn namespaced_name(&self) -> (&str, &str) {
        match self {
            ResourceRef::Namespace(name) | ResourceRef::Crd { kind: name, .. } => ("", name),
            ResourceRef::Object {
                namespace, name, ..
            } => (namespace, name),
        }
    }

    /// Whether this is a Flux object, such as a component or a source.
    pub fn is_flux(&self) -> bool {
        matches!(self, ResourceRef::Object { group, .. } if group.ends_with(".toolkit.fluxcd.io"))
    }

    /// Whether the reference contains an unknown value or an unsubstituted variable. Such
    /// references are not checked.
    pub fn is_undecided(&self) -> bool {
        match self {
            ResourceRef::Namespace(name) => is_undecided(name),
            ResourceRef::Crd { group, kind } => is_undecided(group) || is_undecided(kind),
            ResourceRef::Object {
                kind,
                namespace,
                name,
                ..
            } => is_undecided(kind) || is_undecided(namespace) || is_undecided(name),
        }
    }
}

/// Prints as ``namespace `x` ``, ``the CRD of `Kind` (group)`` or
/// `` Kind `namespace/name` ``.
impl std::fmt::Display for ResourceRef {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            ResourceRef::Namespace(name) => write!(f, "namespace `{name}`"),
            ResourceRef::Crd { group, kind } => write!(f, "the CRD of `{kind}` ({group})"),
            ResourceRef::Object {
                kind,
                namespace,
                name,
                ..
            } if namespace.is_empty() => write!(f, "{kind} `{name}`"),
            ResourceRef::Object {
                kind,
                namespace,
                name,
                ..
            } => write!(f, "{kind} `{namespace}/{name}`"),
        }
    }
}

/// A resource in a specific cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ClusterResourceRef {
    /// The cluster; empty for the one the entrypoint bootstraps.
    pub cluster: EcoString,
    /// The resource.
    pub item: ResourceRef,
}

impl ClusterResourceRef {
    pub(crate) fn new(cluster: impl Into<EcoString>, item: ResourceRef) -> Self {
        let cluster = cluster.into();
        ClusterResourceRef { cluster, item }
    }

    pub(crate) fn namespace(cluster: impl Into<EcoString>, name: impl Into<EcoString>) -> Self {
        Self::new(cluster, ResourceRef::Namespace(name.into()))
    }

    /// Returns the reference to a component's Flux object.
    pub(crate) fn of_component(component: &Component) -> Self {
        ClusterResourceRef::new(&component.home, ResourceRef::component(&component.key))
    }
}

/// Whether objects of a group require a CRD that the bootstrap does not install.
pub(crate) fn is_custom(group: &str) -> bool {
    !kubeapi::is_builtin(group) && !kubeapi::is_flux(group) && !kubeapi::is_aggregated(group)
}

/// Returns the objects in a component's `healthChecks`.
pub(crate) fn health_targets(component: &Component) -> impl Iterator<Item = ClusterResourceRef> {
    component
        .health_checks()
        .iter()
        .map(|target| ClusterResourceRef::new(&component.cluster, health_item(target)))
}

/// Returns the object of a health check, whose `apiVersion` defaults to `apps/v1`.
pub(crate) fn health_item(target: &Reference) -> ResourceRef {
    let (group, _) = kubeapi::split_api_version(target.api_version.as_deref().unwrap_or("apps/v1"));
    awaited_item(group, target)
}

pub(crate) fn awaited_item(group: &str, target: &Reference) -> ResourceRef {
    if group.is_empty() && target.kind == "Namespace" {
        return ResourceRef::Namespace(target.name.clone());
    }
    ResourceRef::referenced(group, target)
}

/// Returns the component key of a resource, if its kind defines components.
pub(crate) fn component_key(item: &ResourceRef) -> Option<ComponentKey> {
    let ResourceRef::Object {
        group,
        kind,
        namespace,
        name,
    } = item
    else {
        return None;
    };
    Some(ComponentKey {
        kind: ComponentKind::from_group_kind(group, kind)?,
        namespace: namespace.clone(),
        name: name.clone(),
    })
}

pub(crate) fn core_object(kind: &str, namespace: &EcoString, name: EcoString) -> ResourceRef {
    ResourceRef::Object {
        group: EcoString::new(),
        kind: kind.into(),
        namespace: namespace.clone(),
        name,
    }
}

/// Whether a string contains an unknown value or an unsubstituted variable.
pub(crate) fn is_undecided(text: &str) -> bool {
    yaml::unknown::contains(text) || text.contains("${")
}
