//! The input of every report format.

use std::time::Duration;

use lint::{EntrypointResult, Notice};
use model::Repository;

/// One run of `check`.
pub struct Run<'a> {
    /// The fluxlint version.
    pub version: &'a str,
    /// The duration of the run.
    pub elapsed: Duration,
    /// The rendered repository.
    pub repository: &'a Repository,
    /// One result per entry of [`Repository::worlds`], in the same order.
    pub judged: Vec<EntrypointResult>,
    /// Messages about the run itself.
    pub notices: Vec<Notice>,
}
