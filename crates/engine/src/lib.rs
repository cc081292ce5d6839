//! Renders and analyses a Flux repository.
//!
//! This is the library behind the `fluxlint` command. It parses no arguments, prints nothing and
//! has no exit codes.
//!
//! | type | contents |
//! |---|---|
//! | [`Project`] | a repository at one revision, and its configuration |
//! | [`Snapshot`] | a rendered project; immutable and cheap to clone |
//! | [`DependencyGraph`] | the exports, imports and events of one entrypoint |
//! | [`Analysis`] | findings after suppressions and baseline, and notices |
//! | [`Comparison`] | the snapshots before and after a change, with their objects paired |
//! | [`Host`] | a project with unsaved buffers, and the caches that make the next analysis fast |
//!
//! All are `'static + Send + Sync`.
//!
//! ```no_run
//! use engine::{AnalysisOptions, OpenOptions, Project, RenderOptions};
//!
//! let project = Project::open(&OpenOptions::directory("path/to/repository"))?;
//! let snapshot = project.render(&RenderOptions::default())?;
//! let analysis = snapshot.analyse(&AnalysisOptions::default());
//! for finding in analysis.findings() {
//!     println!("{}: {}", finding.rule, finding.message);
//! }
//! # Ok::<(), engine::Error>(())
//! ```

mod accepted;
mod account;
mod analysis;
mod build_store;
mod cache;
mod catalog;
mod changes;
mod checkout;
mod comparison;
mod config_file;
mod configs;
mod error;
mod fix;
mod focus;
mod graph;
mod host;
mod images;
mod inactive;
#[doc(hidden)]
pub mod internal;
mod kyverno;
mod line_endings;
mod manifests;
mod mirror_files;
mod network;
mod notices;
mod observations;
mod packages;
mod pool;
mod project;
mod redaction;
mod render;
mod review;
mod revision;
mod schemas;
mod settings;
mod shard;
mod snapshot;
mod validation;
mod values;
mod why;

pub use analysis::{Analysis, AnalysisOptions};
pub use cache::RenderCache;
pub use comparison::Comparison;
pub use error::Error;
pub use graph::DependencyGraph;
pub use host::Host;
pub use images::CONTRACT_ATTACHMENT;
pub use manifests::Manifest;
pub use network::{FetchObserver, NetworkOptions};
pub use observations::Observations;
pub use packages::{Compilation, Packages};
pub use pool::STACK_SIZE;
pub use project::{ConfigSource, OpenOptions, Project};
pub use render::{RenderObserver, RenderOptions};
pub use shard::{Condition, Deferred, Shard, ShardInfo};
pub use snapshot::Snapshot;
