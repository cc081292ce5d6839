//! Runs the runtime analyses and adds their consequences to the event graph.

use config::Level;
use model::{Artifact, ObjectId};
use rustc_hash::FxHashSet;
use yaml::Span;

use crate::graph::order::Order;
use crate::lookup::linked::Linked;
use crate::runtime::{
    admission_window, authorization, hook_order, quota, readiness, registered_webhooks, value_keys,
    webhooks,
};
use crate::types::{
    Backend, EdgeKind, Event, Phase, Reason, RuntimeAnalysis, WindowOrder, waits_for,
};

impl Linked<'_> {
    /// Runs the analyses that do not read the graph.
    pub(crate) fn analyse_runtime(&self) -> RuntimeAnalysis {
        RuntimeAnalysis {
            webhooks: webhooks::collect(self),
            registered_webhooks: registered_webhooks::collect(self),
            windows: Vec::new(),
            quota_violations: quota::violations(self),
            hook_conflicts: hook_order::conflicts(self),
            denials: authorization::denials(self),
            unhealthy: Vec::new(),
            missing_keys: value_keys::missing(self),
        }
    }

    /// Adds the consequences of [`Linked::runtime`] to the graph, which must have all other edges, and
    /// finds the admission windows.
    pub(crate) fn add_runtime_edges(&mut self) {
        let mut order = Order::of(&self.graph);
        self.runtime.unhealthy = readiness::unhealthy(self, &mut order);
        for (event, span) in self.blocked_at_runtime(&mut order) {
            let event = self.graph.event(event);
            self.graph
                .need(event, Reason::new(EdgeKind::Failed, span), []);
        }
        self.runtime.windows = admission_window::find(self, &mut order);
        admission_window::add_edges(
            self.world,
            &self.runtime.windows,
            WindowOrder::After,
            &mut self.graph,
        );
    }

    /// Returns the events that certain runtime errors prevent.
    fn blocked_at_runtime(&self, order: &mut Order) -> Vec<(Event, Span)> {
        let is_error =
            |id, name| matches!(self.config.rules.level(id, name), None | Some(Level::Error));
        let event = |object: ObjectId, phase| Event::Component(object.component().index(), phase);
        let mut follows = |first, then| {
            self.is_declared_before(
                order,
                &event(first, Phase::Applied),
                &event(then, Phase::Applied),
            )
        };

        let mut blocked = Vec::new();
        for webhook in &self.runtime.webhooks {
            if matches!(
                webhook.backend,
                Backend::Unavailable {
                    is_certain: true,
                    ..
                }
            ) && is_error("FL-R004", "webhook-backend")
            {
                let rejected = webhook.intercepts.iter().filter(|found| {
                    found.is_certain && follows(webhook.configuration, found.object)
                });
                blocked.extend(
                    rejected.map(|found| (event(found.object, Phase::Applied), webhook.span)),
                );
            }
        }

        for violation in &self.runtime.quota_violations {
            let is_awaited = self.deployed(violation.workload).is_some_and(|workload| {
                workload.identity().kind != "CronJob"
                    && hook_order::is_installed(workload)
                    && waits_for(workload.component, workload.object)
            });
            if is_awaited
                && violation.doubt.is_none()
                && is_error("FL-R019", "quota-without-requests")
                && follows(violation.quota, violation.workload)
            {
                blocked.push((event(violation.workload, Phase::Ready), violation.span));
            }
        }

        for conflict in &self.runtime.hook_conflicts {
            if is_error("FL-R023", "hook-order") {
                blocked.push((event(conflict.consumer, Phase::Ready), conflict.span));
            }
        }

        for denial in &self.runtime.denials {
            if let Some(component) = self.world.component(denial.component)
                && denial.doubt.is_none()
                && is_error("FL-R024", "insufficient-rights")
            {
                blocked.push((
                    Event::Component(denial.component.index(), Phase::Applied),
                    component.span(),
                ));
            }
        }

        if is_error("FL-G016", "never-healthy") {
            let certain = self
                .runtime
                .unhealthy
                .iter()
                .filter(|it| it.stall.is_certain());
            blocked.extend(certain.map(|it| (Event::Component(it.waiter, Phase::Ready), it.span)));
        }

        if is_error("FL-R033", "pod-cannot-start") && !self.is_root_guessed() {
            let waiters = readiness::Waiters::new(self);
            for workload in self.pod_owners() {
                if let Some(refusal) = self.refusals(workload.id).find(|it| it.is_certain())
                    && catalog::pods::template(crate::types::resource(workload.object)).is_some()
                {
                    let ready = |at| (Event::Component(at, Phase::Ready), refusal.value.span);
                    blocked.extend(waiters.of(workload).into_iter().map(ready));
                }
            }
        }

        if is_error("FL-R015", "values-reference") {
            let keys = self.runtime.missing_keys.iter();
            blocked.extend(keys.map(|it| (Event::Component(it.release, Phase::Start), it.span)));
        }
        if is_error("FL-X001", "source-unavailable") {
            blocked.extend(self.without_artifact());
        }

        blocked
    }

    /// Returns the start of each component whose source is known to produce no artifact.
    fn without_artifact(&self) -> impl Iterator<Item = (Event, Span)> {
        let absent: FxHashSet<_> = self
            .world
            .sources
            .iter()
            .filter(|(_, artifact, ..)| matches!(artifact, Artifact::Absent(_)))
            .map(|(key, ..)| key)
            .collect();
        let components = self.world.components.iter().enumerate();
        components
            .filter(move |(_, it)| {
                !it.is_rendered() && it.source.as_ref().is_some_and(|key| absent.contains(key))
            })
            .map(|(at, it)| (Event::Component(at, Phase::Start), it.span()))
    }

    /// Whether `first` equals `then` or is declared to precede it.
    pub(crate) fn is_declared_before(
        &self,
        order: &mut Order,
        first: &Event,
        then: &Event,
    ) -> bool {
        first == then
            || self
                .graph
                .find(first)
                .zip(self.graph.find(then))
                .is_some_and(|(first, then)| order.precedes(first, then))
    }
}
