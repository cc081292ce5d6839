//! Reads reconciliation durations and component status exported from a live cluster.
//!
//! [`read_durations`] detects and accepts three formats:
//!
//! * the output of `kubectl get kustomizations,helmreleases -A -o json` (or
//!   `-o yaml`): the history in each object's status;
//! * metrics in Prometheus' text format, with `gotk_reconcile_duration_seconds`:
//!   mean durations, which include no-op reconciliations;
//! * a YAML mapping of components to durations.
//!
//! [`read_state`] reads each component's `Ready` condition from the first format. This crate
//! only parses: it produces no findings and does not infer missing data.

mod compat;
mod dump;
mod error;
mod format;
mod history;
mod list;
mod metrics;
mod read;
mod state;

#[allow(deprecated)]
pub use compat::*;
pub use error::Error;
pub use format::InputFormat;
pub use read::{DurationSummary, read_durations, read_state};
pub use state::{ClusterState, ComponentState, State};
