//! Failures and delays that arise between valid objects in a cluster.

use ecow::EcoString;
use model::ObjectId;
use schedule::Delay;
use yaml::{Node, Span};

use crate::types::event::Event;
use crate::types::resource::ResourceRef;

/// The results of the runtime analyses that affect the event graph.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct RuntimeAnalysis {
    /// The Services that the API server calls.
    pub webhooks: Vec<Webhook>,
    /// Objects that may be applied while a webhook does not answer.
    pub windows: Vec<AdmissionWindow>,
    /// Workloads whose pods a ResourceQuota rejects.
    pub quota_violations: Vec<QuotaViolation>,
    /// Pods that Helm waits for while a resource that they need does not exist.
    pub hook_conflicts: Vec<HookConflict>,
    /// Components whose ServiceAccount lacks permissions.
    pub denials: Vec<Denial>,
}

/// An APIService, or the entries of a webhook configuration with one Service and failure policy.
#[derive(Debug)]
#[non_exhaustive]
pub struct Webhook {
    /// The webhook configuration or APIService.
    pub configuration: ObjectId,
    /// The Service.
    pub service: ResourceRef,
    /// The port of the Service.
    pub port: Option<i64>,
    /// The location of the reference to the Service.
    pub span: Span,
    /// Whether requests fail if the Service does not answer.
    pub fails_closed: bool,
    /// What is behind the Service.
    pub backend: Backend,
    /// One intercepted object per component. Empty unless the webhook fails closed.
    pub intercepts: Vec<Interception>,
    pub(crate) entries: Vec<Node>,
}

/// What answers the calls to a webhook.
#[derive(Debug)]
pub enum Backend {
    /// These workloads, at least one.
    Workloads(Vec<ObjectId>),
    /// Something that is not rendered.
    Unknown,
    /// Nothing that is rendered.
    Unavailable {
        /// The cause.
        fault: BackendFault,
        /// Whether neither an operator nor the platform could provide the backend.
        is_certain: bool,
    },
}

/// The reason why a webhook has no backend.
#[derive(Clone, Copy, Debug)]
pub enum BackendFault {
    /// The Service does not exist.
    NoService,
    /// The Service lacks this port.
    NoPort(i64),
    /// The Service selects no pods.
    NoPods,
    /// All workloads behind the Service have zero replicas.
    ScaledToZero,
}

/// An object whose creation calls a webhook.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Interception {
    /// The object.
    pub object: ObjectId,
    /// False if the match depends on something that is not in Git, such as a namespace's labels.
    pub is_certain: bool,
}

/// An intercepted object whose component does not wait until the webhook answers.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct AdmissionWindow {
    /// The webhook configuration.
    pub configuration: ObjectId,
    /// The workload that serves the webhook.
    pub server: ObjectId,
    /// The intercepted object.
    pub interception: Interception,
    /// When the object is first applied.
    pub order: WindowOrder,
    /// The event from which the apply is delayed, and the delay.
    pub(crate) wait: Option<(Event, Delay)>,
}

/// The first apply of an object, relative to the installation of a webhook.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WindowOrder {
    /// Helm creates the webhook and then the object, in one installation.
    SameRelease,
    /// The object is applied after the webhook's component starts.
    After,
    /// Either can come first.
    Unordered,
    /// The object is applied first, so only later applies call the webhook.
    Before,
}

/// A workload with a container that omits what a ResourceQuota counts.
#[derive(Debug)]
#[non_exhaustive]
pub struct QuotaViolation {
    /// The workload.
    pub workload: ObjectId,
    /// The ResourceQuota.
    pub quota: ObjectId,
    /// The names of the containers.
    pub containers: Vec<EcoString>,
    /// The location of the first container.
    pub span: Span,
    /// The omitted values, such as `requests.cpu`.
    pub missing: Vec<EcoString>,
    /// What might fill in the values.
    pub doubt: Option<EcoString>,
}

/// A resource of a release that does not exist while pods of the release need it.
#[derive(Debug)]
#[non_exhaustive]
pub struct HookConflict {
    /// The hook or workload.
    pub consumer: ObjectId,
    /// The object that provides the resource.
    pub producer: ObjectId,
    /// The resource.
    pub resource: ResourceRef,
    /// The location of the reference.
    pub span: Span,
    /// Whether Helm has already deleted the resource, rather than not yet created it.
    pub is_deleted: bool,
}

/// The requests of a component that RBAC forbids.
#[derive(Debug)]
#[non_exhaustive]
pub struct Denial {
    /// The component.
    pub component: model::ComponentId,
    /// The name of the impersonated ServiceAccount, which is in the component's namespace.
    pub account: EcoString,
    /// One request per resource and namespace; never empty.
    pub requests: Vec<ApiRequest>,
    /// What might grant further permissions.
    pub doubt: Option<EcoString>,
}

/// A request to the API server.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ApiRequest {
    /// The verb.
    pub verb: &'static str,
    /// API group.
    pub group: EcoString,
    /// The resource, such as `deployments`.
    pub resource: EcoString,
    /// The namespace; empty at the cluster scope.
    pub namespace: EcoString,
    /// The applied object, or `None` for Helm's release storage.
    pub object: Option<ObjectId>,
}
