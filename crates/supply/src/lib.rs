//! Provides remote sources to the renderer, and vendors them.
//!
//! [`Network`] resolves sources from the cache or the network, and [`Rewriting`] redirects
//! lookups to other URLs. [`Recording`] writes results to a [`LookupLog`], from which
//! [`vendor`] builds a directory for offline use.

#![forbid(unsafe_code)]

mod clones;
mod compat;
mod log;
mod network;
mod prefetch;
mod rewrite;
pub mod vendor;

#[allow(deprecated)]
pub use compat::{Book, Held, Noted, Replaced};
pub use log::{Content, Entries, LookupLog, Recording};
pub use network::Network;
pub use rewrite::Rewriting;

/// Items for fluxlint's own crates. They are not part of the public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::clones::CloneMirror;
}
