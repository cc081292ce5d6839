//! The delays on edges. Unless configured, they use the controllers' defaults and constants.

use catalog::pods;
use kubeapi::Crd;
use model::{Component, Measured, Object, Retry};
use schedule::Delay;

use crate::build::linked::Linked;
use crate::types::{Cause, Event, Export, Import, apply_policy, resource};

const SECOND: u64 = 1_000_000_000;
/// The maximum time that kustomize-controller waits for one apply stage.
const STAGE: u64 = 60 * SECOND;
/// The polling interval of health checks.
const POLL: u64 = 5 * SECOND;
/// The maximum backoff of a release that failed before Helm stored it (`--max-retry-delay`).
const MAX_BACKOFF: u64 = 15 * 60 * SECOND;

/// The installation attempts of a release to include in a delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Attempts {
    /// All attempts that its retries allow.
    All,
    /// All attempts, or only the first if retries are unlimited.
    Bounded,
    /// Only the first attempt.
    First,
}

/// Returns the delay between the start of a component and all its objects being applied.
pub(crate) fn apply(component: &Component) -> Delay {
    if !component.key.kind.applies_in_stages() {
        return Delay::ZERO;
    }
    let stages = [definitions(component), has_classes(component)];
    let waits = stages.iter().filter(|stage| **stage).count() as u64;
    Delay::up_to(waits * STAGE)
}

/// Returns the duration of a component's first apply stage.
pub(crate) fn first_stage(component: &Component) -> Delay {
    Delay::up_to(if definitions(component) { STAGE } else { 0 })
}

/// Returns the delay between a CRD being applied and its kind being served.
pub(crate) fn served() -> Delay {
    Delay::up_to(STAGE)
}

fn definitions(component: &Component) -> bool {
    component.objects().iter().any(|object| {
        let identity = &object.identity;
        apply_policy(object).applied
            && match (identity.group.as_str(), identity.kind.as_str()) {
                ("", "Namespace") | ("rbac.authorization.k8s.io", "ClusterRole") => true,
                _ => Crd::read(&object.node).is_some(),
            }
    })
}

fn has_classes(component: &Component) -> bool {
    let objects = component.objects().iter();
    objects
        .filter(|object| apply_policy(object).applied)
        .any(|object| object.identity.kind.ends_with("Class"))
}

/// Returns the delay between a component being applied and being ready. `timeout` overrides the
/// component's own.
pub(crate) fn health(component: &Component, attempts: Attempts, timeout: Option<u64>) -> Delay {
    let timeout = timeout.unwrap_or_else(|| component.timeout());
    match component.key.kind.installs_chart() {
        true => release_health(component, attempts, timeout),
        false => health_checks(component, timeout),
    }
}

fn health_checks(component: &Component, timeout: u64) -> Delay {
    let waits = |object: &Object| apply_policy(object).waited_for;
    let is_empty =
        component.is_rendered() && !component.objects().iter().any(|object| waits(object));
    let waited_for = match component.waits_for_all() {
        true => !is_empty,
        false => !component.health_checks().is_empty(),
    };
    if !waited_for {
        return Delay::ZERO;
    }

    Delay::up_to(timeout.saturating_add(POLL))
}

/// Returns the duration of a Helm installation. The timeout applies separately to the objects,
/// each hook and the tests, and again to the uninstall after a failed attempt.
fn release_health(component: &Component, attempts: Attempts, timeout: u64) -> Delay {
    let objects = u64::from(component.waits_for_all());
    let waits = |hooks: [&str; 2]| timeout.saturating_mul(objects + count_hooks(component, hooks));
    let tests = if component.runs_tests() { timeout } else { 0 };
    let install = waits(["pre-install", "post-install"]).saturating_add(tests);
    let uninstall = waits(["pre-delete", "post-delete"]);
    match (component.retry_limit(), attempts) {
        (_, Attempts::First) | (None, Attempts::Bounded) => Delay::up_to(install),
        (Some(retries), _) => {
            let again = uninstall.saturating_add(install).saturating_mul(retries);
            Delay::up_to(install.saturating_add(again))
        }
        (None, Attempts::All) => Delay::unlimited(0),
    }
}

/// Counts the hooks that run at these events.
fn count_hooks(component: &Component, events: [&str; 2]) -> u64 {
    let is_hook = |object: &Object| {
        let hooks = object.annotation("helm.sh/hook").unwrap_or_default();
        hooks.split(',').any(|hook| events.contains(&hook.trim()))
    };
    let objects = component.objects().iter();
    objects.filter(|object| is_hook(object)).count() as u64
}

/// Returns the delay between an object being applied and being reconciled. Pods are assumed to
/// start within the timeout, and controllers to act immediately.
pub(crate) fn reconcile(component: &Component, object: usize) -> Delay {
    let object = component.objects().get(object);
    if object
        .and_then(|object| pods::template(resource(object)))
        .is_none()
    {
        return Delay::ZERO;
    }
    pod_startup(component)
}

/// Returns the delay until a health check notices that an object is ready.
pub(crate) fn poll() -> Delay {
    Delay::up_to(POLL)
}

/// Returns the startup time of pods, bounded by the component's timeout.
fn pod_startup(component: &Component) -> Delay {
    Delay::up_to(component.timeout())
}

impl Linked<'_> {
    /// Returns the delay between the event of another component's object and its health check
    /// passing.
    pub(crate) fn until_healthy(&self, import: &Import, export: &Export) -> Delay {
        let object = self
            .component(export.component)
            .zip(export.object)
            .and_then(|(owner, at)| owner.objects().get(at));
        let waiting = self.component(import.component);
        match (
            object.and_then(|object| pods::template(resource(object))),
            waiting,
        ) {
            (Some(_), Some(waiting)) if !self.awaits_reconciliation(import, export) => {
                pod_startup(waiting).plus(poll())
            }
            _ => poll(),
        }
    }

    /// Whether the export satisfies the import only once its object is reconciled.
    fn awaits_reconciliation(&self, import: &Import, export: &Export) -> bool {
        matches!(self.event_of(import, export), Event::Working(..))
    }

    /// Returns the interval at which dependencies are checked again.
    pub(crate) fn requeue(&self) -> u64 {
        self.controllers.requeue
    }

    /// Returns the measured duration of a component.
    pub fn measured(&self, at: usize) -> Option<&Measured> {
        let component = self.component(at)?;
        self.durations?.get(&component.key)
    }

    /// Returns the delay until a component notices that an import without a declared order is
    /// satisfied.
    pub fn retry(&self, import: &Import) -> Delay {
        let Some(component) = self.component(import.component) else {
            return Delay::ZERO;
        };
        match import.cause {
            Cause::Source => Delay::up_to(match component.retry_period() {
                Some(pause) if !self.is_triggered_by_source(import.component) => {
                    pause.max(self.requeue())
                }
                _ => self.requeue(),
            }),
            // source-controller does not watch Secrets, and retries with exponential backoff.
            Cause::Credentials if import.acting.is_some() => Delay::up_to(MAX_BACKOFF),
            // Kubernetes retries the pods, which then have to start.
            Cause::Pod | Cause::Class => pod_startup(component).plus(poll()),
            // Other controllers watch the resources they require.
            _ if import.acting.is_some() => Delay::ZERO,
            Cause::HealthCheck => poll(),
            _ => Delay::up_to(match component.retry() {
                Retry::Periodic { pause, .. } => pause,
                // A release that Helm has stored is retried after the strategy's own pause.
                Retry::Backoff {
                    pause: Some(pause), ..
                } => MAX_BACKOFF.max(pause),
                _ => MAX_BACKOFF,
            }),
        }
    }
}
