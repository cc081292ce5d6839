//! Finds out what the values of a release do, from the record of reads and by rendering again.
//!
//! The record only selects candidates. A key has no effect if the chart renders the same without it.

mod anchors;
mod derived;
mod edits;
mod experiment;
mod installed;
mod knowledge;
mod layers;
mod manual;
mod mistyped;
mod path;
mod probe;
mod publisher;
mod rollout;
mod schema;
mod standalone;
mod trace;
mod unread;
mod upgrade;

pub use derived::Derived;
pub(crate) use experiment::Experiment;
pub use installed::{LivePair, LiveRelease, LiveReleases, ReleaseVersion, RunningCluster};
pub use layers::{Layer, Setting};
pub use path::field_at;
pub use probe::{Charts, Probe};
pub(crate) use probe::{Inputs, ReleaseLog};
pub use publisher::Published;
pub use rollout::Mixture;
pub(crate) use schema::violations;
pub use standalone::unread_values;
pub use trace::TemplateLine;
