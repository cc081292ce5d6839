//! Constant-time queries on the order of events.

use crate::{Closure, Event, Graph, Need};

/// An index of the events that each event waits for. It ignores delays, so it stays valid for a
/// copy of the graph that only changes those.
#[derive(Clone, Debug)]
pub struct Precedence {
    pub(crate) necessary: Ancestors,
    /// `None` if no need has alternatives, so that all ancestors are necessary.
    possible: Option<Ancestors>,
}

/// The ancestors of each event along some of the needs.
#[derive(Clone, Debug)]
pub(crate) struct Ancestors {
    closure: Closure,
    /// The producer whose ancestors, with the event itself, are all ancestors of an event.
    parents: Vec<Option<Event>>,
}

impl<K, R> Graph<K, R> {
    /// Indexes the order of events.
    pub fn precedence(&self) -> Precedence {
        let has_alternatives = self.needs().any(|(_, need)| need.producers.len() > 1);
        Precedence {
            necessary: Ancestors::new(&self.predecessors(|need| need.producers.len() == 1)),
            possible: has_alternatives.then(|| Ancestors::new(&self.predecessors(|_| true))),
        }
    }

    /// Returns, per event, the indices of the producers of its selected needs.
    pub fn predecessors(&self, follow: impl Fn(&Need<R>) -> bool) -> Vec<Vec<usize>> {
        let producers = |event| {
            self.needs_at(event)
                .filter(|need| follow(need))
                .flat_map(|need| &need.producers)
                .map(|producer| producer.event.index())
                .collect()
        };
        self.events().map(producers).collect()
    }
}

impl Precedence {
    /// Whether `first` equals `then` or fires before it, whichever producers meet its needs. See
    /// [`Graph::necessary`].
    pub fn must_precede(&self, first: Event, then: Event) -> bool {
        self.necessary.include(then, first)
    }

    /// Whether `then` equals `first` or may transitively wait for it. See [`Graph::after`].
    pub fn may_precede(&self, first: Event, then: Event) -> bool {
        self.possible().include(then, first)
    }

    pub(crate) fn possible(&self) -> &Ancestors {
        self.possible.as_ref().unwrap_or(&self.necessary)
    }
}

impl Ancestors {
    fn new(predecessors: &[Vec<usize>]) -> Self {
        let closure = Closure::new(predecessors);
        let parents = predecessors
            .iter()
            .map(|producers| closure.source_of(producers).map(Event::new))
            .collect();
        Ancestors { closure, parents }
    }

    /// Whether `ancestor` is `event` or one of its ancestors.
    pub(crate) fn include(&self, event: Event, ancestor: Event) -> bool {
        self.closure.reaches(event.index(), ancestor.index())
    }

    pub(crate) fn parent(&self, event: Event) -> Option<Event> {
        self.parents.get(event.index()).copied().flatten()
    }
}
