//! Derives the next step for one object from the live state.

use std::time::Duration;

use evidence::Revision;

use super::plan::Target;
use super::planner::{Entry, Planner};
use super::{Health, Key, Observation};
use crate::State;

/// The limit for an object that keeps reporting `DependencyNotReady`.
const MAX_REQUESTS: u32 = 4;
/// The minimum time between requests for one object.
const REQUEST_INTERVAL: Duration = Duration::from_secs(1);

/// The next step for an object.
pub(super) enum Step {
    /// The object is not part of the run, but others may depend on it.
    Observe(State),
    /// The object does not exist yet.
    AwaitCreation,
    /// The object's source is not verified yet.
    AwaitSource,
    /// A request is due as soon as the dependencies are ready.
    Request,
    /// The controller has yet to finish.
    AwaitController,
    /// The object is suspended, in this state.
    Suspend(State),
    Decline(String),
    Fail(String),
    Complete,
}

impl Planner {
    pub(super) fn assess(&self, key: &Key, entry: &Entry) -> Step {
        match (self.plan.targets.get(key), &entry.live) {
            (None | Some(Target::Release { .. }), None) => Step::Observe(State::Unavailable),
            (Some(_), None) => Step::AwaitCreation,
            (None, Some(live)) => Step::Observe(self.live_state(live)),
            (Some(Target::Source(revision)), Some(live)) => {
                assess_source(key, entry, live, revision)
            }
            (Some(_), Some(live)) if entry.completed_generation == Some(live.generation) => {
                Step::Complete
            }
            (Some(Target::Kustomization { source, path }), Some(live)) => {
                self.assess_kustomization(entry, live, source, path)
            }
            (Some(Target::Release { owner, chart }), Some(live)) => {
                self.assess_release(entry, live, owner, chart.as_ref())
            }
        }
    }

    /// Returns the state that Flux's dependency check sees.
    pub(super) fn live_state(&self, live: &Observation) -> State {
        let source = live.source.as_ref().and_then(|source| self.live(source));
        let is_current = source.is_none_or(|source| source.revision == live.revision);
        match live.health {
            Health::Ready if is_current => State::Ready,
            _ if live.is_suspended => State::Unavailable,
            Health::Ready | Health::DependencyNotReady => State::Waiting,
            Health::Unobserved | Health::Progressing => State::Progressing,
            Health::Failed => State::Unavailable,
        }
    }

    fn assess_kustomization(
        &self,
        entry: &Entry,
        live: &Observation,
        source: &Key,
        path: &str,
    ) -> Step {
        if live.is_suspended {
            return Step::Suspend(self.live_state(live));
        }
        if live.source.as_ref() != Some(source) {
            return Step::Decline(format!("its `sourceRef` in the cluster is not {source}"));
        }
        if !live.has_path(path) {
            return Step::Decline(format!(
                "its path in the cluster is `{}`, not `{path}`",
                live.path
            ));
        }
        self.unverified(source)
            .unwrap_or_else(|| self.assess_component(entry, live))
    }

    fn assess_release(
        &self,
        entry: &Entry,
        live: &Observation,
        owner: &Key,
        chart: Option<&Key>,
    ) -> Step {
        let (Some(Target::Kustomization { source, .. }), Some(owner)) =
            (self.plan.targets.get(owner), self.entries.get(owner))
        else {
            return Step::Observe(self.live_state(live));
        };
        // An owner with `wait: true` becomes ready only after its releases, so they cannot wait for
        // it. A change behind `valuesFrom` is invisible here, and is applied once the owner is ready.
        let is_changed = entry.initial_generation != Some(live.generation)
            || !matches!(live.health, Health::Ready | Health::Failed)
            || (live.has_values_from && owner.completed_generation.is_some());
        if !live.is_suspended
            && (entry.request.is_some() || (is_changed && owner.request.is_some()))
        {
            self.unverified(source)
                .or_else(|| self.unverified(chart?))
                .unwrap_or_else(|| self.assess_component(entry, live))
        } else {
            Step::Observe(self.live_state(live))
        }
    }

    /// Returns the step for the consumers of a source that is not at the validated revision.
    fn unverified(&self, source: &Key) -> Option<Step> {
        match self.scheduler.state(source) {
            State::Ready => None,
            State::Waiting | State::Progressing => Some(Step::AwaitSource),
            State::Unavailable => {
                let status = self
                    .entries
                    .get(source)
                    .and_then(|source| source.status.as_ref());
                let reason = status.map_or("not verified", |status| &status.message);
                Some(Step::Decline(format!("{source}: {reason}")))
            }
        }
    }

    fn assess_component(&self, entry: &Entry, live: &Observation) -> Step {
        if let Some(step) = pending_request(entry) {
            return step;
        }
        match (live.health, &entry.request) {
            (Health::Failed, _) => Step::Fail(live.message.clone()),
            // A dependency is briefly not ready whenever it reconciles. Without another request,
            // Flux would check again only after `--requeue-dependency`.
            (Health::DependencyNotReady, Some(request)) if request.count >= MAX_REQUESTS => {
                Step::Fail(live.message.clone())
            }
            (Health::DependencyNotReady, Some(request))
                if self.now >= request.sent + REQUEST_INTERVAL =>
            {
                Step::Request
            }
            _ if self.live_state(live) == State::Ready => Step::Complete,
            _ => Step::AwaitController,
        }
    }
}

fn assess_source(key: &Key, entry: &Entry, live: &Observation, expected: &Revision) -> Step {
    let actual = &live.revision;
    if entry.completed_generation.is_some() {
        return match live.has_revision(expected) {
            true => Step::Complete,
            false => Step::Decline(format!(
                "superseded by revision `{actual}` during the run; the evidence is for `{expected}`"
            )),
        };
    }
    if key.kind.accepts_requests() && !live.is_suspended {
        match (pending_request(entry), live.health) {
            (Some(step), _) => return step,
            (None, Health::Ready) => {}
            (None, Health::Failed) => return Step::Fail(live.message.clone()),
            (None, _) => return Step::AwaitController,
        }
    }
    if live.has_revision(expected) {
        return Step::Complete;
    }
    let suspended = if live.is_suspended { "suspended " } else { "" };
    Step::Decline(format!(
        "{suspended}at revision `{actual}`, but the evidence is for `{expected}`"
    ))
}

/// Returns the step for an object whose status does not reflect a request yet.
fn pending_request(entry: &Entry) -> Option<Step> {
    let Some(request) = &entry.request else {
        return Some(Step::Request);
    };
    match &request.rejection {
        Some(message) => Some(Step::Fail(message.clone())),
        None => (!request.is_handled).then_some(Step::AwaitController),
    }
}
