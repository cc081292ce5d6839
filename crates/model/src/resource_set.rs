//! The typed spec of a ResourceSet of the Flux Operator.

use crate::{Component, Duration, Object, Reference, Spec};

/// The reconciliation settings of a ResourceSet, from its spec and annotations.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ResourceSetSpec {
    /// `dependsOn`, and the providers that `inputsFrom` names.
    pub dependencies: Vec<ObjectDependency>,
    /// `wait`.
    pub wait: bool,
    /// Whether there are several `steps`.
    pub has_steps: bool,
    /// The annotation `reconcileEvery`.
    pub interval: Option<Duration>,
    /// The annotation `reconcileTimeout`.
    pub timeout: Option<Duration>,
    /// `serviceAccountName`.
    pub service_account: Option<Reference>,
}

/// A dependency on an object of any kind.
#[derive(Clone, Debug)]
pub struct ObjectDependency {
    /// The object.
    pub reference: Reference,
    /// Whether the object must be ready. Otherwise it must exist, or satisfy a `readyExpr`.
    pub ready: bool,
}

const MINUTE: Duration = 60_000_000_000;

impl ResourceSetSpec {
    /// Returns the timeout of a reconciliation, 5 minutes by default.
    pub fn effective_timeout(&self) -> Duration {
        self.timeout.unwrap_or(5 * MINUTE)
    }

    /// Returns the reconciliation interval, 1 hour by default.
    pub fn effective_interval(&self) -> Duration {
        self.interval.unwrap_or(60 * MINUTE)
    }
}

impl Component {
    /// Returns the spec if the component is a ResourceSet.
    pub fn resource_set(&self) -> Option<&ResourceSetSpec> {
        match &self.spec {
            Spec::ResourceSet(spec) => Some(spec),
            Spec::Kustomization(_) | Spec::HelmRelease(_) => None,
        }
    }
}

impl Object {
    /// Returns the ConfigMap or Secret whose data the Flux Operator copies into this one.
    pub fn copied_from(&self) -> Option<Reference> {
        if !matches!(self.identity.kind.as_str(), "ConfigMap" | "Secret") {
            return None;
        }
        let source =
            self.node
                .path(&["metadata", "annotations", "fluxcd.controlplane.io/copyFrom"])?;
        let (namespace, name) = source.as_str()?.split_once('/')?;
        Some(Reference {
            api_version: None,
            kind: self.identity.kind.clone(),
            namespace: namespace.into(),
            name: name.into(),
            span: source.span,
        })
    }
}
