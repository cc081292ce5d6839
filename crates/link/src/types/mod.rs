//! Data types of the graph, and helpers that read a single object or component.

pub(crate) mod apply_policy;
pub(crate) mod assumption;
pub(crate) mod broken_reference;
pub(crate) mod contract;
pub(crate) mod deadlock;
pub(crate) mod edge;
pub(crate) mod event;
pub(crate) mod export;
pub(crate) mod fields;
pub(crate) mod hint;
pub(crate) mod import;
pub(crate) mod inventory;
pub(crate) mod keys;
pub(crate) mod missing;
pub(crate) mod need;
pub(crate) mod resource;
pub(crate) mod runtime;
pub(crate) mod timing;

pub(crate) use apply_policy::*;
pub(crate) use assumption::*;
pub(crate) use broken_reference::*;
pub(crate) use deadlock::*;
pub(crate) use edge::*;
pub(crate) use event::*;
pub(crate) use export::*;
pub(crate) use fields::*;
pub(crate) use hint::*;
pub(crate) use import::*;
pub(crate) use inventory::*;
pub(crate) use keys::*;
pub(crate) use missing::*;
pub(crate) use need::*;
pub(crate) use resource::*;
pub(crate) use runtime::*;
pub(crate) use timing::*;
pub(crate) use validation::internal::{Names, is_typo, nearest};
