//! Requests reconciliations from Flux. The only write is a merge patch of one annotation.

mod driver;
mod resources;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rollout::Status;
use rollout::reconcile::{Key, Plan};

use crate::{ClusterError, ConnectOptions, Progress, connection};
pub use resources::cluster_role;

/// The result of a run that reached the cluster.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Summary {
    /// The last status of each object.
    pub results: BTreeMap<Key, Status>,
    /// The objects whose reconciliation was requested.
    pub requested: BTreeSet<Key>,
    /// The objects of the watched kinds that exist in the cluster.
    pub existing: BTreeSet<Key>,
    /// Whether the timeout ended the run.
    pub timed_out: bool,
    /// The number of the signal that ended the run.
    pub signal: Option<u8>,
    /// A failure of cluster access that left the run incomplete.
    pub error: Option<ClusterError>,
}

/// Runs a plan until nothing can progress, the timeout expires, or SIGINT or SIGTERM arrives.
///
/// # Errors
///
/// If the cluster cannot be read or has a different root. Nothing has been written then.
pub fn run(
    options: &ConnectOptions,

    plan: Plan,
    timeout: Duration,
    progress: &mut dyn Progress,
) -> Result<Summary, ClusterError> {
    connection::block_on(driver::run(options, plan, timeout, progress))
}
