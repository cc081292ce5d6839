//! Runs the rules on an entrypoint, then suppresses and completes what they report.
//!
//! `runner.rs` calls the other modules in order.

pub(crate) mod causes;
pub(crate) mod chart_values;
pub(crate) mod comment;
pub(crate) mod failures;
pub(crate) mod faults;
pub(crate) mod package_problem;
pub(crate) mod runner;
pub(crate) mod scope;
pub(crate) mod selection;
pub(crate) mod suppression;
pub(crate) mod whitespace;
