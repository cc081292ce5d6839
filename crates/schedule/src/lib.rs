//! Timed event graphs, generic over keys and independent of Kubernetes.
//!
//! A [`Graph`] consists of events and their preconditions, called *needs*. A need is met when
//! any of its producers has fired, and an event *fires* when all of its needs are met. The
//! crate computes:
//!
//! * the events that can fire, and why the others cannot ([`Graph::fire`]),
//! * deadlocks ([`Graph::deadlocks`]), with a shortest cycle,
//! * best- and worst-case times, critical paths and slack ([`Graph::times`]),
//! * the same with the times of some events fixed ([`Graph::times_given`]),
//! * the queueing delay of limited worker pools ([`Graph::pools`]),
//! * the order of two events and the time between them ([`Graph::precedence`], [`Graph::lags`]),
//! * transitively implied edges ([`redundant`]).
//!
//! If every need has one producer, event times are longest paths: the solution of a linear
//! system over (max, +). That solution exists exactly when the graph is acyclic, so one model
//! covers both timing and deadlocks.

mod closure;
mod cycle;
mod deadlock;
mod delay;
mod firing;
mod graph;
mod matching;
mod pools;
mod precedence;
mod reach;
mod reduction;
mod relative;
mod release;
mod repair;
mod savings;
mod scc;
mod timing;
mod traverse;

pub use closure::{Closure, Selection};
pub use deadlock::Deadlock;
pub use delay::Delay;
pub use firing::Firing;
pub use graph::{Event, Graph, Link, Need, NeedId, Producer};
pub use pools::{Pool, Task};
pub use precedence::Precedence;
pub use reduction::redundant;
pub use relative::RelativeTimes;
pub use scc::components;
pub use timing::{End, Step, Time, Times};

/// Items for the other fluxlint crates. They are not part of the API, and may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::repair::{Choice, Cycles, inner_needs};
    pub use crate::traverse::{Ties, reachable, topological_order};
}
