//! Translates cycles of the event graph into deadlocks between components.

use rustc_hash::{FxHashMap, FxHashSet};
use schedule::{Firing, Graph, Link, NeedId};

use crate::build::delay::Attempts;
use crate::build::events::{self, GraphOptions};
use crate::build::linked::Linked;
use crate::types::{Break, Cause, ClusterResourceRef, Deadlock, EdgeKind, Event, Phase, Reason};

impl Linked<'_> {
    /// Returns the proven deadlocks, then those inferred from component names.
    pub(crate) fn find_deadlocks(&self) -> Vec<Deadlock> {
        let proven = Reader::new(self, &self.graph);
        let mut found: Vec<Deadlock> = proven.deadlocks();
        let likely = events::graph(
            self,
            GraphOptions {
                attempts: Attempts::All,
                likely: true,
            },
        );
        let suggested = Reader::new(self, &likely);
        let suggested = suggested.deadlocks().into_iter();
        found.extend(suggested.filter(|deadlock| deadlock.likely));
        found
    }
}

/// Extracts the deadlocks of one event graph.
struct Reader<'a, 'b> {
    linked: &'b Linked<'a>,
    graph: &'b Graph<Event, Reason>,
    firing: Firing,
}

impl<'a, 'b> Reader<'a, 'b> {
    fn new(linked: &'b Linked<'a>, graph: &'b Graph<Event, Reason>) -> Self {
        Reader {
            linked,
            graph,
            firing: graph.fire(),
        }
    }

    fn deadlocks(&self) -> Vec<Deadlock> {
        self.graph
            .deadlocks()
            .iter()
            .map(|d| self.read(d))
            .collect()
    }

    fn read(&self, deadlock: &schedule::Deadlock) -> Deadlock {
        // Edges point from producer to consumer, but messages start from the waiting component.
        let links: Vec<Link> = deadlock.cycle.iter().rev().copied().collect();
        let between: Vec<Link> = links
            .iter()
            .copied()
            .filter(|link| self.why(*link) != Some(EdgeKind::Own))
            .collect();
        let cycle = between
            .iter()
            .filter_map(|link| self.linked.explain_in(self.graph, *link))
            .collect();
        let on_circle = unique(
            links
                .iter()
                .filter_map(|link| self.graph.link(*link))
                .filter_map(|(need, _)| self.component_of(need.event)),
        );
        let members = deadlock.members.iter();
        let members = unique(members.filter_map(|event| self.component_of(*event)));
        let others: Vec<usize> = members
            .iter()
            .copied()
            .filter(|member| !on_circle.contains(member))
            .collect();
        let imports = between
            .iter()
            .filter_map(|link| self.graph.link(*link)?.1.reason.import)
            .chain(self.imports_within(deadlock))
            .collect();
        Deadlock {
            circle_import: between.iter().find_map(|link| self.hidden_import(*link)),
            too_late: self.too_late(deadlock),
            likely: between
                .iter()
                .any(|link| self.why(*link) == Some(EdgeKind::Likely)),
            only_dependencies: self.is_dependencies(&between),
            blocked: self.blocked_components(deadlock, &members),
            breaks: self.breaks(deadlock, &between),
            circle: cycle,
            on_circle,
            others,
            imports,
        }
    }

    /// Returns the import of an edge that starts at an unrendered component.
    fn hidden_import(&self, link: Link) -> Option<usize> {
        let (_, producer) = self.graph.link(link)?;
        let hidden = matches!(self.graph.key(producer.event)?, Event::Unrendered(..));
        producer.reason.import.filter(|_| hidden)
    }

    /// Returns the imports that stay unsatisfied even if all other missing resources exist,
    /// because all their possible producers depend on them.
    fn too_late(&self, deadlock: &schedule::Deadlock) -> Vec<usize> {
        let hidden = deadlock
            .members
            .iter()
            .filter(|event| matches!(self.graph.key(**event), Some(Event::Unrendered(..))));
        let links = hidden.flat_map(|event| self.graph.links_from(*event));
        let mut by_resource: FxHashMap<&ClusterResourceRef, Vec<(NeedId, usize)>> =
            FxHashMap::default();
        for link in links {
            let need = self.graph.get(link.need).map(|need| need.event);
            if let Some(at) = self.hidden_import(*link)
                && let Some(import) = self.linked.imports.get(at)
                && need.is_some_and(|event| deadlock.members.binary_search(&event).is_ok())
            {
                by_resource
                    .entry(&import.place)
                    .or_default()
                    .push((link.need, at));
            }
        }
        let all: FxHashSet<NeedId> = by_resource
            .values()
            .flatten()
            .map(|(need, _)| *need)
            .collect();
        let mut late = Vec::new();
        for missing in by_resource.values() {
            let own: FxHashSet<NeedId> = missing.iter().map(|(need, _)| *need).collect();
            let others = |need: NeedId| all.contains(&need) && !own.contains(&need);
            if !self.graph.fires_within(&deadlock.members, others) {
                late.extend(missing.iter().map(|(_, import)| *import));
            }
        }
        late
    }

    fn imports_within(&self, deadlock: &schedule::Deadlock) -> Vec<usize> {
        deadlock
            .members
            .iter()
            .flat_map(|event| self.firing.unmet(self.graph, *event))
            .filter_map(|need| self.graph.get(need)?.reason.import)
            .collect()
    }

    fn is_dependencies(&self, between: &[Link]) -> bool {
        let kustomization = |component: usize| {
            self.linked
                .component(component)
                .is_some_and(|c| c.key.kind.sorts_by_dependencies())
        };
        between.iter().all(|link| {
            self.why(*link) == Some(EdgeKind::DependsOn)
                && self
                    .graph
                    .link(*link)
                    .and_then(|(need, _)| self.component_of(need.event))
                    .is_some_and(kustomization)
        })
    }

    fn why(&self, link: Link) -> Option<EdgeKind> {
        Some(self.graph.link(link)?.1.reason.why)
    }

    fn component_of(&self, event: schedule::Event) -> Option<usize> {
        self.graph.key(event)?.owner()
    }

    /// Returns the components whose readiness transitively waits for the deadlock.
    fn blocked_components(&self, deadlock: &schedule::Deadlock, members: &[usize]) -> Vec<usize> {
        let mut seen: FxHashSet<schedule::Event> = deadlock.members.iter().copied().collect();
        let mut stack = deadlock.members.clone();
        let mut blocked = Vec::new();
        while let Some(event) = stack.pop() {
            for link in self.graph.links_from(event) {
                let Some((need, _)) = self.graph.link(*link) else {
                    continue;
                };
                if self.firing.met(link.need) || !seen.insert(need.event) {
                    continue;
                }
                stack.push(need.event);
                if let Some(Event::Component(at, Phase::Ready)) = self.graph.key(need.event)
                    && !members.contains(at)
                {
                    blocked.push(*at);
                }
            }
        }
        blocked.sort_unstable();
        blocked
    }

    fn breaks(&self, deadlock: &schedule::Deadlock, between: &[Link]) -> Vec<Break> {
        let mut breaks: Vec<Break> = between
            .iter()
            .filter(|link| {
                let dropped = self.same_cause(link.need);
                self.graph
                    .fires_within(&deadlock.members, |need| dropped.contains(&need))
            })
            .filter_map(|link| self.broken(*link))
            .collect();
        breaks.sort_by_key(effort);
        breaks.dedup_by_key(|found| (found.why, found.component, found.span));
        breaks
    }

    /// Returns the needs that one edit removes together. `wait: true` covers all children, and
    /// custom resources of several kinds are moved together.
    fn same_cause(&self, need: NeedId) -> Vec<NeedId> {
        let Some(found) = self.graph.get(need) else {
            return Vec::new();
        };
        let together = |reason: &Reason| {
            let import = reason.import.and_then(|at| self.linked.imports.get(at));
            reason.why == EdgeKind::Waits
                || import.is_some_and(|import| import.cause == Cause::CustomResource)
        };
        if !together(&found.reason) {
            return vec![need];
        }
        let of = self.graph.needs_of(found.event).iter().copied();
        of.filter(|other| {
            self.graph.get(*other).is_some_and(|other| {
                together(&other.reason)
                    && (other.reason.why == EdgeKind::Waits)
                        == (found.reason.why == EdgeKind::Waits)
            })
        })
        .collect()
    }

    fn broken(&self, link: Link) -> Option<Break> {
        let (need, producer) = self.graph.link(link)?;
        let import = producer
            .reason
            .import
            .and_then(|at| self.linked.imports.get(at));
        Some(Break {
            why: producer.reason.why,
            cause: import.map(|import| import.cause),
            component: self.component_of(need.event)?,
            on: self.component_of(producer.event),
            span: producer.reason.span,
        })
    }
}

/// Ranks a fix by the size of the edit.
fn effort(found: &Break) -> u8 {
    match found.why {
        EdgeKind::DependsOn => 0,
        EdgeKind::Waits | EdgeKind::HealthCheck => 1,
        EdgeKind::Import | EdgeKind::Likely => 2,
        EdgeKind::AppliedBy | EdgeKind::Suspect => 3,
        EdgeKind::Own | EdgeKind::Suspended | EdgeKind::Failed => 4,
    }
}

fn unique(items: impl IntoIterator<Item = usize>) -> Vec<usize> {
    let mut seen = FxHashSet::default();
    items
        .into_iter()
        .filter(|item| seen.insert(*item))
        .collect()
}
