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
    /// The webhooks that operators register at run time.
    pub(crate) registered_webhooks: Vec<Webhook>,
    pub(crate) unhealthy: Vec<Unhealthy>,
    pub(crate) missing_keys: Vec<MissingKey>,
}

/// An awaited object that does not become healthy.
#[derive(Debug)]
pub struct Unhealthy {
    /// The object.
    pub object: ObjectId,
    /// The component that waits for it.
    pub waiter: usize,
    /// The cause.
    pub stall: Stall,
    /// The location of the cause.
    pub span: Span,
}

/// The reason why an object does not become healthy.
#[derive(Clone, Copy, Debug)]
pub enum Stall {
    /// A Deployment is paused.
    Paused,
    /// A Job has `parallelism: 0`.
    NoParallelism,
    /// A probe starts only after this many nanoseconds, when the release has timed out.
    SlowStart(u64),
    /// A claim waits for its first consumer. Has a workload that mounts it after the wait.
    NoConsumer(Option<ObjectId>),
}

impl Stall {
    /// Whether nothing outside the rendered objects can end it.
    pub fn is_certain(self) -> bool {
        !matches!(self, Stall::NoConsumer(_))
    }
}

/// An entry of `valuesFrom` whose source lacks the key.
#[derive(Debug)]
pub struct MissingKey {
    /// The release.
    pub release: usize,
    /// The Secret or ConfigMap.
    pub source: ResourceRef,
    /// The key.
    pub key: EcoString,
    /// The keys that the source has.
    pub known: Vec<EcoString>,
    /// The location of `valuesKey`, or else of the entry.
    pub span: Span,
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
    /// The backend of the Service.
    pub backend: Backend,
    /// One intercepted object per component. Empty unless the webhook fails closed.
    pub intercepts: Vec<Interception>,
    pub(crate) entries: Vec<Node>,
}

/// The server of a webhook.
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
    /// A possible source of the values.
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
    /// A possible source of further permissions.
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
    pub(crate) escalation: Option<Escalation>,
}

/// The reason why an account may not create a role or binding without `escalate` or `bind`.
#[derive(Clone, Debug)]
pub enum Escalation {
    /// The account lacks this permission of the role.
    NotHeld(Box<ApiRequest>),
    /// The role of the binding is in the same stage, so it does not exist during the dry run.
    SameStage(ObjectId),
}
