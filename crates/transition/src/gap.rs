//! The parts of a change that were not checked.

use serde::{Deserialize, Serialize};

/// A part of a change that was not checked.
#[derive(Clone, Serialize, Deserialize)]
pub struct Gap {
    /// Its effect on the verdict.
    pub weight: Weight,
    /// The component, the source, or the entrypoint as a whole.
    pub subject: String,
    /// The cause, as a clause.
    pub reason: String,
    /// What would settle it.
    pub help: Option<String>,
    /// The changed files that the subject may read.
    pub files: Vec<String>,
    /// Whether it holds only for those of `files` that no rendered build reads, in any shard.
    pub unless_read: bool,
}

/// The effect of a gap on the verdict of a review.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Weight {
    /// The verdict is `not proven`.
    NotProven,
    /// The verdict is `check`.
    NotVerified,
    /// The verdict is `check`, because a fault keeps the change from the cluster.
    Blocked,
    /// The gap is a notice, except under `--automerge`, where the verdict is `check`.
    Unattended,
    /// The gap is only named.
    Notice,
}

impl Gap {
    /// Creates a gap that is not about particular files.
    pub fn new(weight: Weight, subject: impl ToString, reason: impl ToString) -> Self {
        Gap {
            weight,
            subject: subject.to_string(),
            reason: reason.to_string(),
            help: None,
            files: Vec::new(),
            unless_read: false,
        }
    }

    /// Sets the remedy.
    pub fn with_help(self, help: &str) -> Self {
        Gap {
            help: Some(help.into()),
            ..self
        }
    }
}
