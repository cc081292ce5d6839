//! The order of events that the repository declares.

use rustc_hash::FxHashMap;
use schedule::{Event as Node, Graph, Link};

use crate::build::linked::Linked;
use crate::types::{Cause, Event, Import, Phase, Reason};

impl Linked<'_> {
    /// Returns the producer's phase that guarantees an import. A CRD from a chart's templates
    /// is served some time after it is applied, so only a health check guarantees it.
    pub(crate) fn guaranteeing_phase(
        &self,
        import: &Import,
        producer: usize,
        phase: Phase,
    ) -> Option<Phase> {
        let late = import.cause == Cause::CustomResource && phase == Phase::Applied;
        if !late {
            return Some(phase);
        }
        self.component(producer)?
            .waits_for_all()
            .then_some(Phase::Ready)
    }
}

/// Reachability over declared edges: dependencies, parents and health checks.
pub(crate) struct Order {
    /// The declared needs that each event can satisfy.
    meets: Vec<Vec<usize>>,
    /// Per need, the waiting event and the number of producers.
    needs: Vec<(usize, usize)>,
    known: FxHashMap<usize, Vec<bool>>,
}

impl Order {
    /// Captures the current edges of a graph. Edges added later are ignored.
    pub(crate) fn of(graph: &Graph<Event, Reason>) -> Self {
        let declared = |link: &&Link| {
            let producer = graph.link(**link).map(|(_, producer)| producer);
            producer.is_some_and(|producer| producer.reason.why.is_declared())
        };
        Order {
            meets: graph
                .events()
                .map(|event| {
                    let links = graph.links_from(event).iter().filter(declared);
                    links.map(|link| link.need.index()).collect()
                })
                .collect(),
            needs: graph
                .needs()
                .map(|(_, need)| (need.event.index(), need.producers.len()))
                .collect(),
            known: FxHashMap::default(),
        }
    }

    /// Whether `first` equals `then` or is declared to precede it. A need with alternative
    /// producers follows `first` only if all of them do.
    pub(crate) fn precedes(&mut self, first: Node, then: Node) -> bool {
        let (meets, needs) = (&self.meets, &self.needs);
        let reached = self.known.entry(first.index()).or_insert_with(|| {
            let mut reached = vec![false; meets.len()];
            // Per need, the number of producers that follow `first`.
            let mut met: FxHashMap<usize, usize> = FxHashMap::default();
            let mut stack = vec![first.index()];
            while let Some(at) = stack.pop() {
                match reached.get_mut(at) {
                    Some(slot) if !*slot => *slot = true,
                    _ => continue,
                }
                for need in meets.get(at).into_iter().flatten() {
                    let met = met.entry(*need).or_default();
                    *met += 1;
                    stack.extend(
                        needs
                            .get(*need)
                            .filter(|(_, producers)| met == producers)
                            .map(|(event, _)| *event),
                    );
                }
            }
            reached
        });
        reached.get(then.index()).copied().unwrap_or(false)
    }
}
