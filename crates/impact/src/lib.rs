//! The changed objects of two revisions, and their effect on a cluster.
//!
//! [`Changes`] reduces a transition to the differences that matter to a reviewer. Its results
//! are redacted, and serialize to the JSON reports.

mod changes;
mod data;
mod details;
mod normalize;
mod redaction;
mod restarts;
mod summary;
mod types;

pub use changes::{Changes, Revision};
pub use types::{
    Action, ChangedComponent, ComponentDiff, Consequence, EntrypointDiff, FieldDiff, Impact,
    ObjectDiff, Replacement, Rollout,
};
