//! Downloads that one fetcher leaves to another.

use std::collections::HashMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use ecow::EcoString;

use crate::{Error, Fetcher, lock};

/// The state that an offline fetcher shares with an online one, which fills the cache for it.
#[derive(Debug, Default)]
pub struct Deferral {
    /// The error of the last attempt, by cache key.
    failures: Mutex<HashMap<EcoString, Error>>,
    is_requested: AtomicBool,
}

impl Deferral {
    /// Returns a fetcher that takes part. Offline, it reports why a download has failed.
    pub fn attach(self: &std::sync::Arc<Self>, mut fetcher: Fetcher) -> Fetcher {
        fetcher.deferral = Some(self.clone());
        fetcher
    }

    /// Whether an item that no fetcher has tried was requested since the previous call.
    pub fn take_request(&self) -> bool {
        self.is_requested.swap(false, Ordering::Relaxed)
    }

    /// Returns the error for an item that is not cached.
    pub(crate) fn request(&self, key: &str, what: &EcoString) -> Error {
        lock(&self.failures).get(key).cloned().unwrap_or_else(|| {
            self.is_requested.store(true, Ordering::Relaxed);
            Error::Deferred(what.clone())
        })
    }

    pub(crate) fn record(&self, key: &str, failure: Option<&Error>) {
        match failure {
            Some(error) => lock(&self.failures).insert(key.into(), error.clone()),
            None => lock(&self.failures).remove(key),
        };
    }
}
