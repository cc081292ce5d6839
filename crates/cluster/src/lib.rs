//! Access to a live Kubernetes cluster. This is the only crate that uses `kube`; the decisions are
//! made by the state machines in `rollout`.
//!
//! The public functions block, so callers need no async runtime.

mod connection;
pub mod deploy;
mod error;
#[doc(hidden)]
pub mod internal;
mod lease;
pub mod operator;
mod progress;
mod reader;
pub mod reconcile;
mod request;
mod retry;
mod signal;
mod tests;
mod watch;

pub use connection::ConnectOptions;
pub use error::ClusterError;
pub use progress::Progress;
