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

mod account;
mod analysis;
mod applied;
mod comparison;
mod error;
mod fix;
mod host;
#[doc(hidden)]
pub mod internal;
mod packages;
mod pool;
mod project;
mod render;
mod reuse;
mod review;
mod shard;
mod updates;
mod why;

pub use analysis::graph::DependencyGraph;
pub use analysis::observations::Observations;
pub use analysis::{Analysis, AnalysisOptions};
pub use comparison::Comparison;
pub use error::Error;
pub use host::Host;
pub use packages::{Compilation, Packages};
pub use pool::STACK_SIZE;
pub use project::{ConfigSource, OpenOptions, Project};
pub use render::cache::RenderCache;
pub use render::images::CONTRACT_ATTACHMENT;
pub use render::manifests::Manifest;
pub use render::network::{FetchObserver, NetworkOptions};
pub use render::snapshot::Snapshot;
pub use render::{RenderObserver, RenderOptions};
pub use shard::{Condition, Deferred, Shard, ShardInfo};
