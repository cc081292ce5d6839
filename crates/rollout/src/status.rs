//! The progress of a node, as shown to users.

use std::time::Duration;

/// The stage that a node has reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Phase {
    /// A prerequisite is not met.
    Waiting,
    /// The node has started.
    Running,
    /// The node has succeeded.
    Ready,
    /// The node has started and failed.
    Failed,
    /// The node must not be started.
    Declined,
    /// A user has paused the node.
    Suspended,
    /// The node was not started, because a dependency has failed.
    Skipped,
}

impl Phase {
    /// Returns the name that reports use.
    pub fn name(self) -> &'static str {
        match self {
            Phase::Waiting => "waiting",
            Phase::Running => "running",
            Phase::Ready => "ready",
            Phase::Failed => "failed",
            Phase::Declined => "declined",
            Phase::Suspended => "suspended",
            Phase::Skipped => "skipped",
        }
    }
}

/// A phase with its explanation.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Status {
    /// The stage.
    pub phase: Phase,
    /// The reason for the phase. May be empty.
    pub message: String,
    /// The time from start to ready, unless the node was already up to date.
    pub duration: Option<Duration>,
}

impl Status {
    /// Creates a status without a duration.
    pub fn new(phase: Phase, message: impl Into<String>) -> Self {
        Status {
            phase,
            message: message.into(),
            duration: None,
        }
    }
}
