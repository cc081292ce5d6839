//! Finds releases that may exhaust their retries before a required resource exists.
//!
//! Once Helm has stored a release, every failed attempt uses one retry. After the last one the
//! release stalls permanently, so its pods' requirements must be created before then.

use catalog::pods;
use catalog::pods::PodReference;
use model::Component;
use rustc_hash::FxHashSet;
use schedule::{End, Event as Node, RelativeTimes};
use yaml::Span;

use crate::build::fail_fast::{PROGRESS_DEADLINE, progress_deadline};
use crate::build::linked::Linked;
use crate::build::resolve::Providers;
use crate::types::{Cause, ClusterResourceRef, Event, Phase, Reason, ResourceRef};

/// A resource that may be created only after a release has exhausted its retries.
#[derive(Clone, Debug)]
pub struct RetriesExhausted {
    /// The release.
    pub release: usize,
    /// The required resource.
    pub item: ResourceRef,
    /// The location of the reference.
    pub span: Span,
    /// The components that create the resource.
    pub makers: Vec<usize>,
    /// The total duration of all attempts, in nanoseconds.
    pub patience: u64,
    /// The minimum time from the start of the release until the resource exists, if known.
    pub best: Option<u64>,
    /// The maximum of that time, or `None` if unbounded.
    pub worst: Option<u64>,
    /// Whether the requirement is inferred from values because the chart is not rendered.
    pub by_values: bool,
    /// The progress deadline of a Deployment, if it ends an attempt before the timeout.
    pub deadline: Option<u64>,
}

/// Maximum depth of the search in values.
const MAX_DEPTH: usize = 32;

/// A resource that the pods of a release require.
struct PodRequirement {
    item: ResourceRef,
    span: Span,
    events: Vec<(usize, Node)>,
    by_values: bool,
    /// The shortest progress deadline of the Deployments that require it.
    deadline: Option<u64>,
}

/// A release with the requirements that are not ordered before its start.
struct PendingRelease {
    release: usize,
    start: Node,
    required: Vec<PodRequirement>,
}

impl Linked<'_> {
    /// Returns the resources that may be created too late for a release, sorted by release.
    pub fn exhausted_retries(&self) -> Vec<RetriesExhausted> {
        let components = self.world.components.iter().enumerate();
        let pending: Vec<_> = components
            .filter(|(_, component)| retry_budget(component, None).is_some())
            .filter_map(|(at, _)| self.pending_release(at))
            .collect();
        if pending.is_empty() {
            return Vec::new();
        }
        // A delay that precedes both a release and its requirement does not affect the time between
        // them, so it is taken at the opposite extreme.
        let (graph, precedence) = (&self.graph, self.precedence());
        let (best, worst) = (graph.times(End::Best), graph.times(End::Worst));
        let mut late = graph.times_after(precedence, &best, End::Worst);
        let mut soon = graph.times_after(precedence, &worst, End::Best);
        let unlimited = self.after_unlimited_delays();
        let mut found = Vec::new();
        for release in pending {
            let soon = (!unlimited.contains(&release.start)).then_some(&mut soon);
            found.extend(self.late_requirements(release, &mut late, soon));
        }
        found
    }

    /// Returns a release if it starts, and may do so before a requirement exists.
    fn pending_release(&self, release: usize) -> Option<PendingRelease> {
        let start = self
            .graph
            .find(&Event::Component(release, Phase::Start))
            .filter(|start| self.firing.fired(*start))?;
        let mut required = self.required(release);
        // A resource that precedes the start of the release is never late.
        required.retain(|required| {
            let mut events = required.events.iter();
            !events.any(|(_, event)| {
                self.precedence().may_precede(*event, start) || !self.firing.fired(*event)
            })
        });
        (!required.is_empty()).then_some(PendingRelease {
            release,
            start,
            required,
        })
    }

    fn late_requirements<'g>(
        &self,
        PendingRelease {
            release,
            start,
            required,
        }: PendingRelease,
        late: &mut RelativeTimes<'g, Event, Reason>,
        mut soon: Option<&mut RelativeTimes<'g, Event, Reason>>,
    ) -> Vec<RetriesExhausted> {
        let component = &self.world.components[release];
        let mut found = Vec::new();
        for required in required {
            let after = |times: &mut RelativeTimes<'g, Event, Reason>| {
                let from = times.at(start, start).known()?;
                let events = required.events.iter();
                let first = events
                    .filter_map(|(_, event)| times.at(start, *event).known())
                    .min()?;
                Some(first.saturating_sub(from))
            };
            let worst = after(late);
            let deadline = required
                .deadline
                .filter(|_| self.world.fails_fast(component));
            let budget = retry_budget(component, deadline).unwrap_or(u64::MAX);
            if worst.is_none_or(|worst| worst > budget) {
                let mut producers: Vec<usize> = required.events.iter().map(|(at, _)| *at).collect();
                producers.dedup();
                found.push(RetriesExhausted {
                    release,
                    item: required.item,
                    span: required.span,
                    makers: producers,
                    patience: budget,
                    best: soon.as_deref_mut().and_then(after),
                    worst,
                    by_values: required.by_values,
                    deadline: deadline.filter(|deadline| *deadline < component.timeout()),
                });
            }
        }
        found
    }

    /// Returns the requirements of a release's pods with the events that satisfy them.
    fn required(&self, release: usize) -> Vec<PodRequirement> {
        let mut required = Vec::new();
        for (_, import) in self.imports_of(release) {
            if import.acting.is_none()
                && !import.optional
                && matches!(import.cause, Cause::Pod | Cause::Class | Cause::Contract)
                && let Providers::Made(exports) = self.providers_of(import)
                && !exports.iter().any(|e| self.is_met_by_itself(import, e))
            {
                let events = exports.iter().filter_map(|export| {
                    let event = self.graph.find(&self.event_of(import, export))?;
                    Some((export.component, event))
                });
                required.push(PodRequirement {
                    item: import.place.item.clone(),
                    span: import.span,
                    events: events.collect(),
                    by_values: false,
                    deadline: self.objects(import).filter_map(progress_deadline).min(),
                });
            }
        }
        required.extend(self.required_by_values(release));
        required.retain(|required: &PodRequirement| !required.events.is_empty());
        required
    }

    fn required_by_values(&self, release: usize) -> Vec<PodRequirement> {
        let Some(component) = self.component(release).filter(|c| !c.is_rendered()) else {
            return Vec::new();
        };
        let (Some(values), Some(namespace)) = (
            component.field(&["spec", "values"]),
            component.default_namespace(),
        ) else {
            return Vec::new();
        };
        let mut needs = Vec::new();
        pod_fields(values, MAX_DEPTH, &mut needs);
        let mut seen = FxHashSet::default();
        let needs = needs
            .into_iter()
            .map(|need| (ResourceRef::from_pod(&need, namespace), need.span))
            .filter(|(item, _)| seen.insert(item.clone()));
        needs
            .map(|(item, span)| {
                let resource_ref = ClusterResourceRef {
                    cluster: component.cluster.clone(),
                    item,
                };
                let exists = resource_ref.item.is_undecided()
                    || self.given.has(&resource_ref)
                    || self.is_bootstrapped(&resource_ref);
                let exports = self.exports.producers(&resource_ref);
                let events = exports.iter().filter(|_| !exists).filter_map(|export| {
                    let event = self.graph.find(&self.creation_event(export))?;
                    Some((export.component, event))
                });
                PodRequirement {
                    events: events.collect(),
                    item: resource_ref.item,
                    span,
                    by_values: true,
                    // Most charts run their pods in a Deployment.
                    deadline: Some(PROGRESS_DEADLINE),
                }
            })
            .collect()
    }

    /// Returns the events that may transitively wait for an unbounded delay.
    fn after_unlimited_delays(&self) -> FxHashSet<Node> {
        let mut stack: Vec<Node> = self
            .graph
            .needs()
            .filter(|(_, need)| need.producers.iter().any(|from| from.delay.worst.is_none()))
            .map(|(_, need)| need.event)
            .collect();
        let mut seen = FxHashSet::default();
        while let Some(event) = stack.pop() {
            if seen.insert(event) {
                let links = self.graph.links_from(event).iter();
                stack.extend(links.filter_map(|link| Some(self.graph.get(link.need)?.event)));
            }
        }
        seen
    }
}

/// Returns the total duration of all attempts. `None` if the component is suspended, does not
/// wait or retries indefinitely.
fn retry_budget(component: &Component, deadline: Option<u64>) -> Option<u64> {
    if component.suspended || !component.waits_for_all() {
        return None;
    }
    let spec = component.release()?;
    let attempts = component.retry_limit()?.saturating_add(1);
    let wait = |action| spec.timeout_of(action).min(deadline.unwrap_or(u64::MAX));
    if !spec.retry_on_failure {
        return Some(wait(spec.install()).saturating_mul(attempts));
    }
    // Each installation is retried once, as an upgrade. That succeeds if it does not wait.
    let retry = spec
        .effective_retry_interval()
        .saturating_add(wait(spec.upgrade));
    let both = wait(spec.install()).saturating_add(retry);
    (!spec.upgrade.disable_wait).then(|| both.saturating_mul(attempts / 2))
}

/// Collects `env` and `envFrom` entries recursively. Any chart can only pass these to pods.
fn pod_fields(node: &yaml::Node, depth: usize, needs: &mut Vec<PodReference>) {
    let Some(depth) = depth.checked_sub(1) else {
        return;
    };
    if is_scheduled(node) {
        return;
    }
    pods::env_needs(node, needs);
    for item in node.items() {
        pod_fields(item, depth, needs);
    }
    for entry in node.entries() {
        match entry.key.as_str() {
            Some("envFrom") => {
                for source in entry.value.items() {
                    pods::env_from_needs(source, needs);
                }
            }
            // Handled by `env_needs`.
            Some("valueFrom") => {}
            _ => pod_fields(&entry.value, depth, needs),
        }
    }
}

/// Whether values describe scheduled pods, which an installation does not wait for.
fn is_scheduled(values: &yaml::Node) -> bool {
    let is_cron = values
        .str_at(&["type"])
        .is_some_and(|kind| kind.eq_ignore_ascii_case("cronjob"));
    is_cron || values.str_at(&["schedule"]).is_some()
}
