//! What a rule is, what it can declare, and the API through which it reports.

pub(crate) mod builder;
mod extent;
pub(crate) mod grouping;
pub(crate) mod package_advice;
pub(crate) mod properties;
pub(crate) mod rule;
pub(crate) mod sink;
pub(crate) mod supersession;
