//! Solves the event graph for a timing query.

use model::ComponentKind;
use schedule::{Delay, End, Event as Node, Graph, Need, Pool, Producer, Task, Time, Times};

use crate::build::delay::{self, Attempts};
use crate::build::linked::Linked;
use crate::build::resolve::Target;
use crate::types::{Cause, EdgeKind, Event, Phase, Reason, Scenario, TimingQuery};

/// The worker pools, innermost first. A Kustomization occupies a worker while it waits for its
/// releases, which need workers of helm-controller.
pub(crate) const POOLS: [ComponentKind; 2] =
    [ComponentKind::HelmRelease, ComponentKind::Kustomization];

/// An event graph with its best-case and worst-case times.
pub(crate) struct SolvedGraph {
    pub graph: Graph<Event, Reason>,
    pub best: Times,
    pub worst: Times,
    /// In the order of [`POOLS`].
    pub pools: Vec<Pool>,
    /// Per component, whether the scenario affects it.
    pub affected: Vec<bool>,
    /// Per component, the cost of a retry if its health checks can time out.
    pub late: Vec<Option<u64>>,
}

impl SolvedGraph {
    /// Returns the maximum delay of any event from waiting for workers, or `None` if unbounded.
    pub(crate) fn wait(&self) -> Option<u64> {
        self.pools.iter().map(|pool| pool.wait).sum()
    }
}

impl Linked<'_> {
    /// Solves the graph for a query.
    pub(crate) fn solve(&self, query: &TimingQuery, attempts: Attempts) -> SolvedGraph {
        self.solve_with(query, attempts, true)
    }

    /// Solves the graph, optionally without worker limits, which is much cheaper.
    pub(crate) fn solve_with(
        &self,
        query: &TimingQuery,
        attempts: Attempts,
        limit_workers: bool,
    ) -> SolvedGraph {
        let mut plain = self.graph.adjusted(
            |need| self.applies_in(query, need),
            |need, producer| self.delay_in(query, attempts, need, producer),
        );
        if let Scenario::Failure(failed) = query.scenario {
            let ready = plain.event(Event::Component(failed, Phase::Ready));
            plain.need(ready, Reason::new(EdgeKind::Failed, yaml::Span::NONE), []);
        }
        let affected = self.affected(query, &plain);
        let tasks = tasks(&plain, &affected, self);
        let mut late: Vec<Option<u64>> = vec![None; self.world.components.len()];
        let mut extra = 0;
        loop {
            let graph = self.with_late(&plain, &late);
            if self.find_late(&graph, query, extra, &mut late) {
                continue;
            }
            let workers = POOLS.map(|kind| self.controllers.workers(kind));
            let pools = match limit_workers {
                true => graph.pools(&workers, &tasks),
                false => Vec::new(),
            };
            let wait: u64 = pools.iter().filter_map(|pool| pool.wait).sum();
            if wait > extra && self.find_late(&graph, query, wait, &mut late) {
                extra = wait;
                continue;
            }
            let at = |end| {
                graph.times_given(end, |event| {
                    self.fixed_time(query, end, &graph, event, &affected)
                })
            };
            return SolvedGraph {
                best: at(End::Best),
                worst: at(End::Worst),
                pools,
                affected,
                late,
                graph,
            };
        }
    }

    /// Whether a need applies in the scenario.
    fn applies_in(&self, query: &TimingQuery, need: &Need<Reason>) -> bool {
        let import = need.reason.import;
        if import.is_some_and(|import| query.without.contains(&import)) {
            return false;
        }
        let cause = import.and_then(|at| Some(self.imports.get(at)?.cause));
        match (query.scenario, need.reason.why) {
            (Scenario::Empty | Scenario::Failure(_), _) => true,
            (
                _,
                EdgeKind::Own
                | EdgeKind::Waits
                | EdgeKind::HealthCheck
                | EdgeKind::Suspended
                | EdgeKind::Failed,
            ) => true,
            (Scenario::Restart, _) => false,
            (Scenario::Commit(_), EdgeKind::AppliedBy) => true,
            // If both share a source, the controller waits for the same revision. Otherwise the
            // commit does not trigger the dependent component.
            (Scenario::Commit(_), EdgeKind::DependsOn) => import
                .and_then(|at| self.imports.get(at))
                .is_some_and(|import| match self.target(import) {
                    Target::Component(on) => self.share_source(import.component, on),
                    Target::Object => false,
                }),
            (Scenario::Commit(_), _) => {
                matches!(
                    cause,
                    Some(Cause::Substitute | Cause::Values | Cause::Source)
                )
            }
        }
    }

    fn delay_in(
        &self,
        query: &TimingQuery,
        attempts: Attempts,
        need: &Need<Reason>,
        producer: &Producer<Reason>,
    ) -> Delay {
        let phase = self.graph.key(need.event).and_then(Event::component);
        match (need.reason.why, phase) {
            (EdgeKind::Own, Some((at, Phase::Ready))) => self.health(query, attempts, at),
            (EdgeKind::Own, Some(_)) if query.scenario == Scenario::Restart => Delay::ZERO,
            (EdgeKind::Import, _) if matches!(query.scenario, Scenario::Commit(_)) => {
                let import = need.reason.import.and_then(|at| self.imports.get(at));
                import.map_or(Delay::ZERO, |import| self.change_latency(import, producer))
            }
            _ => producer.delay,
        }
    }

    /// Returns the delay between a component being applied and being ready.
    fn health(&self, query: &TimingQuery, attempts: Attempts, at: usize) -> Delay {
        let Some(component) = self.component(at) else {
            return Delay::ZERO;
        };
        let is_release = component.key.kind.installs_chart();
        // The release is already installed and does not change.
        if is_release && query.scenario == Scenario::Restart {
            return Delay::ZERO;
        }
        let delay = delay::health(component, attempts, query.timeout(at));
        match self.measured(at) {
            None => delay,
            Some(measured) => match delay.worst {
                Some(worst) => Delay::between(measured.least, worst),
                None => Delay::unlimited(measured.least),
            },
        }
    }

    /// Returns, per component, whether the scenario affects it.
    fn affected(&self, query: &TimingQuery, graph: &Graph<Event, Reason>) -> Vec<bool> {
        let components = self.world.components.len();
        let Scenario::Commit(changed) = query.scenario else {
            return vec![true; components];
        };
        let mut affected = vec![false; components];
        let Some(start) = graph.find(&Event::Component(changed, Phase::Start)) else {
            return affected;
        };
        let after = graph.after(start);
        for event in graph.events() {
            if after.get(event.index()) == Some(&true)
                && let Some((at, _)) = graph.key(event).and_then(Event::component)
                && let Some(slot) = affected.get_mut(at)
            {
                *slot = true;
            }
        }
        affected
    }

    /// Returns the time of an event if the scenario fixes it.
    fn fixed_time(
        &self,
        query: &TimingQuery,
        end: End,
        graph: &Graph<Event, Reason>,
        event: Node,
        affected: &[bool],
    ) -> Option<Time> {
        let at = graph.key(event).and_then(Event::component);
        match (query.scenario, at) {
            (Scenario::Commit(changed), Some((at, phase))) => {
                if affected.get(at) != Some(&true) {
                    return Some(Time::At(0));
                }
                // A component without an affected predecessor starts with the commit.
                let has_cause = |need: &schedule::NeedId| {
                    let producers = graph.get(*need).map_or(&[][..], |need| &need.producers);
                    producers.iter().any(|producer| {
                        let on = graph.key(producer.event).and_then(Event::component);
                        on.is_some_and(|(on, _)| affected.get(on) == Some(&true))
                    })
                };
                let caused = at != changed && graph.needs_of(event).iter().any(has_cause);
                if phase != Phase::Start || caused {
                    return None;
                }
                let pickup = match (end, self.share_source(at, changed)) {
                    (End::Worst, true) => self.source_latency(changed).delay,
                    _ => 0,
                };
                Some(Time::At(pickup))
            }
            (Scenario::Commit(_), None) => Some(Time::At(0)),
            _ => None,
        }
    }

    /// Adds the cost of a retry to the Kustomizations whose health checks can time out.
    fn with_late(
        &self,
        graph: &Graph<Event, Reason>,
        late: &[Option<u64>],
    ) -> Graph<Event, Reason> {
        graph.adjusted(
            |_| true,
            |need, producer| {
                let phase = graph.key(need.event).and_then(Event::component);
                let late = match phase {
                    Some((at, Phase::Ready)) if need.reason.why != EdgeKind::Own => {
                        late.get(at).copied().flatten()
                    }
                    _ => None,
                };
                match late {
                    Some(late) => producer.delay.plus(Delay::up_to(late)),
                    None => producer.delay,
                }
            },
        )
    }

    /// Records the cost of a retry for each Kustomization whose health checks can time out.
    /// Returns whether it found new ones.
    fn find_late(
        &self,
        graph: &Graph<Event, Reason>,
        query: &TimingQuery,
        extra: u64,
        late: &mut [Option<u64>],
    ) -> bool {
        let mut found = false;
        for (at, slot) in late.iter_mut().enumerate() {
            if slot.is_some() {
                continue;
            }
            let Some(retry_cost) = self.retry_cost(at) else {
                continue;
            };
            let Some(component) = self.component(at) else {
                continue;
            };
            let limit = query.timeout(at).unwrap_or_else(|| component.timeout());
            // Waiting for a worker can delay any event that does not have to precede the apply.
            let first = match extra {
                0 => None,
                _ => graph
                    .find(&Event::Component(at, Phase::Applied))
                    .map(|applied| graph.necessary(applied)),
            };
            let comes_first = |event: Node| match &first {
                Some(first) => first.get(event.index()) == Some(&true),
                None => true,
            };
            let latest = self
                .waits_of(graph, at)
                .into_iter()
                .map(|(event, lag, then)| match (lag, then) {
                    // An object that already exists has the whole timeout. An object of an
                    // early stage exists only after that stage.
                    (Time::At(0), _) if !is_start(graph, event) && comes_first(event) => lag,
                    (Time::At(lag), Some(then)) => Time::At(lag.saturating_add(then)),
                    _ => Time::Unlimited,
                })
                .max();
            let too_late = match latest {
                Some(Time::At(lag)) => lag.saturating_add(extra) > limit,
                Some(Time::Unlimited) => true,
                Some(Time::Never) | None => false,
            };
            if too_late {
                *slot = Some(retry_cost);
                found = true;
            }
        }
        found
    }

    /// Returns the events that a component waits for after it is applied. Each comes with its
    /// maximum lag behind the apply and the further delay until it is healthy. Events that
    /// never fire are omitted.
    pub(crate) fn waits_of(
        &self,
        graph: &Graph<Event, Reason>,
        at: usize,
    ) -> Vec<(Node, Time, Option<u64>)> {
        let phase = |phase| graph.find(&Event::Component(at, phase));
        let (Some(applied), Some(ready)) = (phase(Phase::Applied), phase(Phase::Ready)) else {
            return Vec::new();
        };
        let needs = graph.needs_of(ready).iter();
        needs
            .filter_map(|need| graph.get(*need))
            .filter(|need| need.reason.why != EdgeKind::Own)
            .flat_map(|need| &need.producers)
            .map(|producer| {
                let lag = graph.lag(applied, producer.event);
                (producer.event, lag, producer.delay.worst)
            })
            .filter(|(_, lag, _)| *lag != Time::Never)
            .collect()
    }

    /// Returns the time from a Kustomization's timeout until it runs its health checks again.
    fn retry_cost(&self, at: usize) -> Option<u64> {
        let component = self.component(at)?;
        let pause = component.retry_period()?;
        let apply = delay::apply(component).worst.unwrap_or(0);
        Some(pause.saturating_add(apply))
    }
}

/// Whether an event is the start of a component.
fn is_start(graph: &Graph<Event, Reason>, event: Node) -> bool {
    matches!(graph.key(event), Some(Event::Component(_, Phase::Start)))
}

fn tasks(graph: &Graph<Event, Reason>, affected: &[bool], linked: &Linked<'_>) -> Vec<Task> {
    let components = linked.world.components.iter().enumerate();
    components
        .filter(|(at, _)| affected.get(*at) == Some(&true))
        .filter_map(|(at, component)| {
            Some(Task {
                pool: POOLS.iter().position(|kind| *kind == component.key.kind)?,
                start: graph.find(&Event::Component(at, Phase::Start))?,
                end: graph.find(&Event::Component(at, Phase::Ready))?,
            })
        })
        .collect()
}
