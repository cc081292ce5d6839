//! Lint rules for a rendered and linked Flux repository.
//!
//! [`check()`] runs all [`RULES`] on one entrypoint. Each rule has a file with its [`Rule`]
//! constant, a page ([`explain`]) and a line in `rules.rs`. Shared analysis is in `link`.
//!
//! A rule reports private `Diagnostic`s. The runner suppresses and completes them, and converts them
//! to the released [`Finding`]s, which are then redacted, compared with a base and grouped.
//!
//! # Map
//!
//! A module imports only from its own row and the rows above it. The one exception is the registry
//! in `rules.rs`, where any module may look up a rule. `tests/it/layers.rs` checks this.
//!
//! | Module | Contents |
//! |---|---|
//! | `message.rs`, `phrases.rs`, `words.rs` | Messages and their parts, the formatting of names, lists and durations, and the lists of words from which rules guess. |
//! | `finding/`, `compat/` | Findings and their parts, and what keeps released types and fingerprints working. |
//! | `query/` | Questions about an entrypoint, a change or a cluster. They report nothing. |
//! | `framework/` | [`Rule`], the properties that a rule declares, and [`Sink`], through which it reports. |
//! | `advice/` | The help, the notes and the fixes that several rules give. |
//! | `checks/` | Checks that several rules share. |
//! | `rules.rs`, `rules/` | The registry, and one file per rule in the folder of its family. |
//! | `run/`, `redact/` | The runner, suppressions, and the removal of secrets from findings. |
//! | `internal.rs`, `compat/renamed.rs` | Items for the other fluxlint crates, and deprecated names. |

mod advice;
mod checks;
mod compat;
mod finding;
mod framework;
#[doc(hidden)]
pub mod internal;
mod message;
mod phrases;
mod query;
mod redact;
mod rules;
mod run;
mod words;

#[doc(hidden)]
pub use compat::renamed::*;
pub use finding::key::FindingKey;
pub use finding::results::{EntrypointResult, Notice};
pub use finding::{
    Detail, Evidence, External, Finding, FindingSource, Fix, Member, Severity, Status,
};
pub use framework::builder::FindingBuilder;
pub use framework::rule::Rule;
pub use framework::sink::Sink;
pub use link::nearest;
pub use query::change::Change;
use query::change_set::ChangeSet;
pub use redact::{Redactor, SecretMask, redact_findings};
pub use rules::{RULES, explain, find};
pub use run::comment::{SuppressionError, suppression_errors};
pub use run::package_problem::PackageProblem;
pub use run::runner::{
    CheckResult, check, check_against_cluster, check_change, check_linked, check_packages,
};
pub use run::selection::{Selection, UnknownRule};
pub use run::suppression::unblock_suppressed;
