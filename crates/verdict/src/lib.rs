//! Turns an [`engine::Analysis`] into one verdict per Kustomization.
//!
//! [`verdicts`] attributes the findings. [`binding`] and [`uncommitted`] identify the inputs that
//! the verdicts are valid for. The `evidence` crate has the file format and the trust rules.

mod attribution;
mod build;
mod findings;
mod inputs;
mod sources;

pub use build::{Options, verdicts};
pub use inputs::{binding, uncommitted};
