//! Reachability and the maximum time between two events.

use crate::{End, Event, Graph, Producer, Time};

/// The part of a graph between two events.
#[derive(Clone, Debug)]
pub(crate) struct Between {
    /// The longest time from the first to the second.
    pub lag: Time,
    /// The events the second may wait for after the first has happened, itself
    /// included.
    pub events: Vec<Event>,
}

impl<K, R> Graph<K, R> {
    /// Marks, by event index, `event` and every event that may transitively wait for it.
    pub fn after(&self, event: Event) -> Vec<bool> {
        let mut after = vec![false; self.len()];
        let mut stack = vec![event];
        while let Some(event) = stack.pop() {
            match after.get_mut(event.index()) {
                Some(slot) if !*slot => *slot = true,
                _ => continue,
            }
            for link in self.links_from(event) {
                stack.extend(self.get(link.need).map(|need| need.event));
            }
        }
        after
    }

    /// Marks, by event index, `event` and the events that must fire before it, whichever
    /// producers meet its needs.
    pub fn necessary(&self, event: Event) -> Vec<bool> {
        let mut before = vec![false; self.len()];
        let mut stack = vec![event];
        while let Some(event) = stack.pop() {
            match before.get_mut(event.index()) {
                Some(slot) if !*slot => *slot = true,
                _ => continue,
            }
            for need in self.needs_of(event) {
                if let Some([only]) = self.get(*need).map(|need| need.producers.as_slice()) {
                    stack.push(only.event);
                }
            }
        }
        before
    }

    /// Returns the maximum time between `from` and `to` over all schedules: 0 if `to` always
    /// fires first, and [`Time::Never`] if it never fires.
    pub fn lag(&self, from: Event, to: Event) -> Time {
        self.between(from, to).lag
    }

    /// Walks back from `to` to the events that precede `from`, and solves that subgraph with
    /// those events at time 0. The result is an upper bound: an event without needs is counted
    /// from `from`, although it may have fired much earlier.
    pub(crate) fn between(&self, from: Event, to: Event) -> Between {
        let before = self.necessary(from);
        let has_fired = |event: Event| before.get(event.index()) == Some(&true);
        let mut seen = vec![false; self.len()];
        let mut events = Vec::new();
        let mut subgraph: Graph<Event, ()> = Graph::new();
        let mut stack = vec![to];
        while let Some(event) = stack.pop() {
            match seen.get_mut(event.index()) {
                Some(slot) if !*slot => *slot = true,
                _ => continue,
            }
            let target = subgraph.event(event);
            if has_fired(event) {
                continue;
            }
            events.push(event);
            for need in self.needs_of(event) {
                let producers = self.get(*need).map_or(&[][..], |n| &n.producers);
                let producers: Vec<Producer<()>> = producers
                    .iter()
                    .map(|producer| {
                        stack.push(producer.event);
                        Producer {
                            event: subgraph.event(producer.event),
                            delay: producer.delay,
                            reason: (),
                        }
                    })
                    .collect();
                subgraph.need(target, (), producers);
            }
        }
        let lag = match subgraph.find(&to) {
            Some(event) => subgraph.times(End::Worst).at(event),
            None => Time::Never,
        };
        Between { lag, events }
    }
}
