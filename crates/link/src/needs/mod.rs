//! Decides what it means that nothing provides a resource, or that its target refuses a reference.
//!
//! Start reading at [`table`], which weighs the evidence that most other modules here find.

pub(crate) mod assumptions;
pub(crate) mod base;
pub(crate) mod clones;
pub(crate) mod close_provider;
pub(crate) mod doubt;
pub(crate) mod exact_provider;
pub(crate) mod existence;
pub(crate) mod new_keys;
pub(crate) mod permitted;
pub(crate) mod platform;
pub(crate) mod plausible_chart;
pub(crate) mod references;
pub(crate) mod routes;
pub(crate) mod slips;
pub(crate) mod state;
pub(crate) mod suspects;
pub(crate) mod table;
pub(crate) mod unmanaged;
pub(crate) mod variables;
