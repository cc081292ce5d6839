//! Content digests, and tables that are keyed by them.

use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use model::internal::Lease;
use rustc_hash::FxHashMap;
use sha2::{Digest as _, Sha256};

/// A SHA-256 digest. It follows [`Hash`], so it is stable only within one build of the program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Digest(pub [u8; 32]);

impl Digest {
    pub fn of(value: impl Hash) -> Self {
        let mut digester = Digester::default();
        digester.add(value);
        digester.digest()
    }
}

/// Computes a [`Digest`] incrementally.
#[derive(Default)]
pub(crate) struct Digester(Sha256);

impl Digester {
    pub fn add(&mut self, value: impl Hash) {
        value.hash(self);
    }

    pub fn digest(&self) -> Digest {
        Digest(self.0.clone().finalize().into())
    }
}

impl Hasher for Digester {
    fn write(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    fn finish(&self) -> u64 {
        self.digest()
            .0
            .first_chunk()
            .copied()
            .map_or(0, u64::from_le_bytes)
    }
}

/// A table with one lock per entry, so that threads wait for a result instead of repeating it.
#[derive(Default)]
pub(crate) struct Memo<T>(Mutex<FxHashMap<Digest, Slot<T>>>);

#[derive(Default)]
struct Slot<T> {
    value: Arc<Mutex<T>>,
    lease: Lease,
}

impl<T: Default> Memo<T> {
    /// Calls `work` with the locked entry. It must not use rayon, which could run another job
    /// for the same entry on this thread.
    pub fn with<R>(&self, key: Digest, work: impl FnOnce(&mut T) -> R) -> R {
        let entry = {
            let mut slots = lock(&self.0);
            let slot = slots.entry(key).or_default();
            slot.lease.renew();
            slot.value.clone()
        };
        work(&mut lock(&entry))
    }

    /// Removes the entries whose [`Lease`] ends, and calls `trim` with the others, unless they are
    /// in use.
    pub fn evict(&self, extension: u8, trim: impl Fn(&mut T)) {
        let mut slots = lock(&self.0);
        slots.retain(|_, slot| slot.lease.survives(extension));
        for mut value in slots.values().filter_map(|slot| slot.value.try_lock().ok()) {
            trim(&mut value);
        }
    }

    /// Returns the sum of `size` over all entries.
    pub fn total(&self, size: impl Fn(&T) -> usize) -> usize {
        let values = Vec::from_iter(lock(&self.0).values().map(|slot| slot.value.clone()));
        values.iter().map(|value| size(&lock(value))).sum()
    }
}

impl<T: Clone> Memo<Option<T>> {
    /// Returns the value of an entry, and computes it on first use.
    pub fn get_or_init(&self, key: Digest, init: impl FnOnce() -> T) -> T {
        self.with(key, |entry| entry.get_or_insert_with(init).clone())
    }
}

/// Locks a mutex, ignoring poisoning: a panic cannot leave a cache inconsistent.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
