//! Fetches, verifies and caches Flux sources: Git repositories, Helm charts, OCI artifacts,
//! buckets and remote files.
//!
//! [`Fetcher`] is the entry point. It checks the [`Cache`] first and deduplicates concurrent
//! fetches across threads and processes. [`Options::offline`] disables fetching.
//!
//! Remote content is untrusted. Sizes, durations, redirects and archives are limited, and
//! credentials are sent only to the server that they belong to.

#![forbid(unsafe_code)]

pub mod auth;
mod bucket;
pub mod cache;
mod cancellation;
mod compat;
mod conditional;
mod deferral;
mod error;
mod fetch;
mod file;
mod git;
mod helm;
pub mod http;
mod listing;
mod nearest;
mod notices;
mod oci;
mod oci_auth;
mod oci_image;
mod oci_image_config;
mod oci_manifest;
mod oci_referrers;
mod rewrite;
mod timings;
pub mod url;

use std::sync::{Condvar, Mutex, MutexGuard};

pub use auth::{Access, Login};
pub use bucket::Bucket;
pub use cache::Cache;
pub use cancellation::{BusyGuard, Cancellation};
#[allow(deprecated)]
pub use compat::{Busy, Instead, Sources, Spent, Stop};
pub use error::Error;
pub use fetch::{Event, Fetcher, Options, Statistics};
pub use git::{Checkout, Choose};
pub use helm::{Index, IndexEntry};
pub use nearest::nearest;
pub use oci_referrers::AttachmentType;
pub use rewrite::UrlRewrites;
pub use timings::PhaseTimes;

/// Items for fluxlint's own crates. They are not part of the public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::deferral::Deferral;
    pub use crate::git::local::{LocalClone, Remote};
    pub use crate::git::partial::fetch_objects;
    pub use crate::http::link::next_page;
    pub use crate::oci_image_config::{Identity, image_description, image_digest};

    /// The `User-Agent` of every request. It has the program's version, not this crate's.
    pub const USER_AGENT: &str = "fluxlint/0.3.0";

    /// Makes a new fetcher share the time budgets, outages and logins of an earlier one in its run.
    pub fn continue_after(fetcher: &mut crate::Fetcher, earlier: &crate::Fetcher) {
        fetcher.client = earlier.client.successor().into();
        fetcher.credentials.share_helpers(&earlier.credentials);
        fetcher.inherit_outages(earlier);
    }

    /// Records that Flux authenticates to a source, even if its credentials are unreadable.
    pub fn expect_login(fetcher: &crate::Fetcher, address: &str) {
        fetcher.credentials.expect_login(address);
    }

    /// Runs the private parsers on a string, for fuzzing.
    pub fn run_parsers(text: &str) {
        crate::oci_auth::first_supported(text);
        crate::auth::netrc::entries(text);
        crate::git::refs::Refs::read(text);
        crate::git::submodule::read(text);
        drop(crate::Index::read(text));
    }
}

/// Locks a mutex and ignores poisoning. No value in this crate is updated in several steps, so
/// a panic cannot leave one inconsistent.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    match mutex.lock() {
        Ok(guard) => guard,
        Err(poisoned) => poisoned.into_inner(),
    }
}

/// Waits on a condition variable and ignores poisoning.
pub(crate) fn wait<'a, T>(changed: &Condvar, guard: MutexGuard<'a, T>) -> MutexGuard<'a, T> {
    match changed.wait(guard) {
        Ok(guard) => guard,
        Err(poisoned) => poisoned.into_inner(),
    }
}
