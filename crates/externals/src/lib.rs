//! Records what a cluster has outside Git, for `fluxlint externals`.
//!
//! A live cluster and an export fill the same `Inventory`, in which no object has a secret value.
//! `scope` derives from a render what is of interest, `select` makes a record of the two, and
//! `collect` repeats that until the record reveals nothing new. The format is in `config`.
//!
//! This crate has no supported API.

mod collect;
mod export;
mod identity;
mod inventory;
mod item;
#[cfg(feature = "cluster")]
mod live;
mod ownership;
mod sanitize;
mod scope;
mod select;
mod withhold;

/// Items for the command line. They can change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::collect::{Collected, Source, collect};
    pub use crate::export::Export;
    #[cfg(feature = "cluster")]
    pub use crate::live::Live;
}
