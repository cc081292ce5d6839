//! Proposes a `.fluxlint.yaml` for a repository.
//!
//! [`propose_for`] adds the assumed and the missing resources to `externals`, and repeats the
//! analysis until nothing else is missing. Probable mistakes are commented out, so their findings
//! remain. So is a declaration that would add a finding.

mod document;
mod draft;
mod exposure;
mod gather;
mod integration;
#[doc(hidden)]
pub mod internal;
mod merge;
mod print;
mod propose;
mod renovate;
mod triage;
mod verify;

pub use propose::{Proposal, propose, propose_for};
