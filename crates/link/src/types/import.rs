//! Resources that components require.

use catalog::{Part, Usage};
use model::Reference;
use yaml::Span;

use crate::types::event::{Event, Phase};
use crate::types::resource::{ClusterResourceRef, ResourceRef};

/// The reason for an import.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Cause {
    /// `dependsOn`. With a `readyExpr`, the dependency only has to exist.
    DependsOn {
        /// Whether the entry has a `readyExpr`.
        ready_expr: bool,
    },
    /// `sourceRef` or `chartRef`.
    Source,
    /// `postBuild.substituteFrom`.
    Substitute,
    /// `valuesFrom`.
    Values,
    /// `serviceAccountName` of the Flux object.
    ServiceAccount,
    /// `decryption.secretRef`.
    Decryption,
    /// `kubeConfig`.
    KubeConfig,
    /// The component has objects in the namespace.
    Namespace,
    /// The release is installed or stored in the namespace.
    TargetNamespace,
    /// The component has custom resources of the kind.
    CustomResource,
    /// A bare Pod uses the ServiceAccount, which the API server looks up on admission.
    PodAccount,
    /// `healthChecks`.
    HealthCheck,
    /// Pods cannot start without the resource.
    Pod,
    /// Pods or PersistentVolumeClaims use the class.
    Class,
    /// A source, secret store or issuer uses the resource for authentication or verification.
    Credentials,
    /// A source is built from another source.
    Upstream,
    /// An ExternalSecret reads from a store.
    Store,
    /// A Certificate is signed by an issuer.
    Issuer,
    /// An object requires the controller of its kind to be running.
    Controller,
    /// A contract requires the resource. The import is optional if the component becomes ready
    /// without it.
    Contract,
    /// One reference of an object. It adds no order to that of
    /// [`Cause::Pod`] and [`Cause::Issuer`], but can block if it is a [`crate::BrokenReference`].
    Reference(Usage),
}

/// The consequence of a missing import.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Strength {
    /// None: the reference only suggests a dependency.
    Hint,
    /// The objects are applied, but pods or controllers wait for the resource.
    Runtime,
    /// Flux or the API server reports an error.
    Hard,
}

/// A resource that a component requires.
#[derive(Clone, Debug)]
pub struct Import {
    /// The component, by index in [`model::RenderedEntrypoint::components`].
    pub component: usize,
    /// The reason for the import.
    pub cause: Cause,
    /// The resource and its cluster.
    pub place: ClusterResourceRef,
    /// The phase that the component cannot reach without the resource.
    pub phase: Phase,
    /// Whether the resource may be missing.
    pub optional: bool,
    /// The value that causes the import.
    pub span: Span,
    /// Indices of the objects that require the resource. Empty if the Flux object requires it.
    pub objects: Vec<usize>,
    /// If set, the import blocks the reconciliation of the object at this index instead of the
    /// component. See [`crate::Event::Working`].
    pub acting: Option<usize>,
    /// The explicit reference, if any.
    pub reference: Option<Reference>,
    /// The key, port or listener that the resource must have.
    pub part: Option<Part>,
}

impl Import {
    /// Returns the event that waits for the resource.
    pub fn event(&self) -> Event {
        match self.acting {
            Some(object) => Event::Working(self.component, object),
            None => Event::Component(self.component, self.phase),
        }
    }

    /// Returns the consequence of the resource being missing.
    pub fn strength(&self) -> Strength {
        match self.phase {
            _ if self.acting.is_some() => Strength::Runtime,
            Phase::Start | Phase::Applied => Strength::Hard,
            Phase::Ready => Strength::Runtime,
        }
    }

    /// Whether this is a reference that only the catalog describes, and whose usage means nothing.
    pub(crate) fn is_declared(&self) -> bool {
        matches!(self.cause, Cause::Reference(_)) && self.reference.is_some()
    }

    /// Whether the imported object must be reconciled, rather than merely exist.
    pub(crate) fn requires_reconciliation(&self) -> bool {
        match self.cause {
            Cause::Source
            | Cause::Upstream
            | Cause::Store
            | Cause::Issuer
            | Cause::Controller
            | Cause::HealthCheck => true,
            Cause::Pod => matches!(
                &self.place.item,
                ResourceRef::Object { kind, .. } if kind == "PersistentVolumeClaim"
            ),
            _ => false,
        }
    }
}
