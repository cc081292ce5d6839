//! Client for the oracle: the Go programs in `oracle/` that expose the upstream libraries.

mod build;
mod client;
mod response;

pub use build::{build, build_helm, build_helm_controller};
pub use client::{Oracle, Pool};
pub use response::Response;
