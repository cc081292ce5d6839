//! Time spent in each phase of fetching.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// A phase of fetching.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Cache lookups.
    Lookup,
    /// Downloads, including waits for other processes that fetch the same item.
    Fetch,
    /// Reading and verifying blobs.
    Read,
    /// Reading indexes.
    Index,
    /// Unpacking archives of files.
    Unpack,
}

/// Time spent per phase, summed over all threads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PhaseTimes {
    /// Cache lookups.
    pub look: Duration,
    /// Downloads, including waits for other processes that fetch the same item.
    pub fetch: Duration,
    /// Reading and verifying blobs.
    pub read: Duration,
    /// Reading indexes.
    pub index: Duration,
    /// Unpacking archives of files.
    pub unpack: Duration,
}

impl PhaseTimes {
    /// Returns the sum of all phases.
    pub fn total(&self) -> Duration {
        self.look + self.fetch + self.read + self.index + self.unpack
    }
}

/// Elapsed nanoseconds per phase.
#[derive(Debug, Default)]
pub(crate) struct PhaseTimers([AtomicU64; 5]);

impl PhaseTimers {
    /// Runs `work` and adds its duration to a phase.
    pub fn time<T>(&self, phase: Phase, work: impl FnOnce() -> T) -> T {
        let begun = Instant::now();
        let result = work();
        let nanos = u64::try_from(begun.elapsed().as_nanos()).unwrap_or(u64::MAX);
        if let Some(clock) = self.0.get(phase as usize) {
            clock.fetch_add(nanos, Ordering::Relaxed);
        }
        result
    }

    pub fn spent(&self) -> PhaseTimes {
        let [look, fetch, read, index, unpack] = &self.0;
        let of = |clock: &AtomicU64| Duration::from_nanos(clock.load(Ordering::Relaxed));
        PhaseTimes {
            look: of(look),
            fetch: of(fetch),
            read: of(read),
            index: of(index),
            unpack: of(unpack),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn phases_are_timed_separately() {
        let phases = PhaseTimers::default();
        let pause = Duration::from_millis(2);
        phases.time(Phase::Unpack, || std::thread::sleep(pause));
        let spent = phases.spent();
        assert!(spent.unpack >= pause && spent.total() == spent.unpack);
    }
}
