//! Checks of ImagePolicies, and of the values that an ImageUpdateAutomation writes for them.

pub(crate) mod edits;
pub(crate) mod markers;
pub(crate) mod policies;
pub(crate) mod push_branch;
mod sample;
mod selection;
