//! Construction of the graph. Start reading at [`assemble`].

pub(crate) mod assemble;
pub(crate) mod certainty;
pub(crate) mod controllers;
pub(crate) mod deadlocks;
pub(crate) mod delay;
pub(crate) mod events;
pub(crate) mod evidence;
pub(crate) mod explain;
pub(crate) mod exports;
pub(crate) mod fail_fast;
pub(crate) mod imports;
pub(crate) mod linked;
pub(crate) mod namespaces;
pub(crate) mod order;
pub(crate) mod plausible;
pub(crate) mod preexisting;
pub(crate) mod prerequisites;
pub(crate) mod rbac;
pub(crate) mod release;
pub(crate) mod resolve;
pub(crate) mod triggers;
pub(crate) mod unrendered;
pub(crate) mod waits;
