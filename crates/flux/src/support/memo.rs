//! Content digests, and tables that are keyed by them.

use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use model::internal::Lease;
use rustc_hash::FxHashMap;
use sha2::{Digest as _, Sha256};

/// A SHA-256 digest. It follows [`Hash`], so it is stable only within one build of the program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct Digest(pub [u8; 32]);

impl Digest {
    /// Hashes a value.
    pub fn of(value: impl Hash) -> Self {
        let mut digester = Digester::default();
        digester.add(value);
        digester.digest()
    }
}

/// Computes a [`Digest`] incrementally.
pub(crate) struct Digester {
    state: Sha256,
    /// Collects small writes, each of which would cost more than hashing it.
    buffer: [u8; BUFFER_SIZE],
    buffered: usize,
}

const BUFFER_SIZE: usize = 512;

impl Default for Digester {
    fn default() -> Self {
        Digester {
            state: Sha256::default(),
            buffer: [0; BUFFER_SIZE],
            buffered: 0,
        }
    }
}

impl Digester {
    pub fn add(&mut self, value: impl Hash) {
        value.hash(self);
    }

    pub fn digest(&self) -> Digest {
        let state = self
            .state
            .clone()
            .chain_update(&self.buffer[..self.buffered]);
        Digest(state.finalize().into())
    }
}

impl Hasher for Digester {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        let end = self.buffered + bytes.len();
        if let Some(free) = self.buffer.get_mut(self.buffered..end) {
            free.copy_from_slice(bytes);
            self.buffered = end;
        } else {
            self.state
                .update(&self.buffer[..std::mem::take(&mut self.buffered)]);
            self.state.update(bytes);
        }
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
