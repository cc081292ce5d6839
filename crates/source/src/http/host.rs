//! Per-host state during a run: reachability, concurrency and backoff.

use std::sync::{Condvar, Mutex};
use std::time::{Duration, Instant};

use ecow::EcoString;

use super::failure::is_host_error;
use crate::{Error, lock, wait};

/// The state shared by all requests to a host.
pub(super) struct Host {
    name: EcoString,
    parallel: usize,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    reachability: Reachability,
    in_flight: usize,
    retry_at: Option<Instant>,
}

#[derive(Default)]
enum Reachability {
    /// No request has been sent.
    #[default]
    Unknown,
    /// The first request is in flight, and others wait for its outcome.
    Probing,
    Reachable,
    /// Later requests fail with this error without connecting.
    Unreachable(Error),
}

/// The trust roots of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trust {
    /// The system's trust roots.
    System,
    /// Trust roots from the source object.
    Custom,
}

/// A slot in the host's concurrency limit, released on drop.
pub(super) struct Permit<'a>(&'a Host);

impl Host {
    pub fn new(name: EcoString, parallel: usize) -> Self {
        Host {
            name,
            parallel: parallel.max(1),
            state: Mutex::default(),
            changed: Condvar::new(),
        }
    }

    /// Blocks until a slot is free.
    pub fn acquire(&self) -> Permit<'_> {
        let mut state = lock(&self.state);
        while state.in_flight >= self.parallel {
            state = wait(&self.changed, state);
        }
        state.in_flight += 1;
        Permit(self)
    }

    /// Pauses all requests to the host.
    pub fn back_off(&self, pause: Duration) {
        let mut state = lock(&self.state);
        let until = Instant::now() + pause;
        state.retry_at = Some(state.retry_at.map_or(until, |known| known.max(until)));
    }

    /// Waits for the backoff to end. Fails if that would take more than `longest`.
    pub fn wait_for_backoff(&self, longest: Duration) -> Result<(), Error> {
        let retry_at = lock(&self.state).retry_at;
        let Some(left) = retry_at.and_then(|at| at.checked_duration_since(Instant::now())) else {
            return Ok(());
        };
        if left > longest {
            return Err(Error::RateLimited {
                host: self.name.clone(),
                after: Some(left.as_secs()),
            });
        }
        std::thread::sleep(left);
        Ok(())
    }

    /// Runs a request. The first request to a host runs alone, so that the others can fail fast
    /// if it is unreachable. TLS failures depend on the trust roots, so only requests with
    /// [`Trust::System`] share them.
    pub fn try_reach<T>(
        &self,
        trust: Trust,
        send: impl FnOnce() -> Result<T, Error>,
    ) -> Result<T, Error> {
        if !self.begin(trust)? {
            return send();
        }
        let result = send();
        let mut state = lock(&self.state);
        state.reachability = match &result {
            Err(Error::Tls { .. }) if trust == Trust::Custom => Reachability::Unknown,
            Err(error) if is_host_error(error) => Reachability::Unreachable(error.clone()),
            _ => Reachability::Reachable,
        };
        drop(state);
        self.changed.notify_all();
        result
    }

    /// Whether this is the first request. Fails when an earlier one found that
    /// the host cannot be reached.
    fn begin(&self, trust: Trust) -> Result<bool, Error> {
        let mut state = lock(&self.state);
        loop {
            match &state.reachability {
                Reachability::Unknown => {
                    state.reachability = Reachability::Probing;
                    return Ok(true);
                }
                Reachability::Probing => state = wait(&self.changed, state),
                Reachability::Reachable => return Ok(false),
                Reachability::Unreachable(Error::Tls { .. }) if trust == Trust::Custom => {
                    return Ok(false);
                }
                Reachability::Unreachable(error) => return Err(error.clone()),
            }
        }
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        lock(&self.0.state).in_flight -= 1;
        self.0.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering};

    #[test]
    fn an_unreachable_host_is_tried_once() {
        let host = Host::new("h".into(), 4);
        let attempt = AtomicUsize::new(0);
        let unreachable = Error::Unreachable {
            host: "h".into(),
            why: "no".into(),
        };
        std::thread::scope(|scope| {
            for _ in 0..8 {
                scope.spawn(|| {
                    let _permit = host.acquire();
                    let result: Result<(), Error> = host.try_reach(Trust::System, || {
                        attempt.fetch_add(1, Ordering::Relaxed);
                        // The other slots are taken while this request is under way.
                        while lock(&host.state).in_flight < 4 {
                            std::thread::yield_now();
                        }
                        Err(unreachable.clone())
                    });
                    assert_eq!(result, Err(unreachable.clone()));
                });
            }
        });
        assert_eq!(attempt.into_inner(), 1);
    }

    #[test]
    fn tls_failures_are_not_shared_with_custom_trust() {
        let host = Host::new("h".into(), 4);
        let untrusted = Error::Tls {
            host: "h".into(),
            why: "unknown".into(),
        };
        let refused = |trust| {
            let result: Result<(), Error> = host.try_reach(trust, || Err(untrusted.clone()));
            assert_eq!(result, Err(untrusted.clone()));
        };
        refused(Trust::Custom);
        refused(Trust::System);
        assert_eq!(host.try_reach(Trust::System, || Ok(1)), Err(untrusted));
        assert_eq!(host.try_reach(Trust::Custom, || Ok(2)), Ok(2));
    }

    #[test]
    fn limits_concurrency() {
        let host = Host::new("h".into(), 2);
        let (now, peak) = (AtomicUsize::new(0), AtomicUsize::new(0));
        let (started, pair) = (AtomicUsize::new(0), std::sync::Barrier::new(2));
        std::thread::scope(|scope| {
            for _ in 0..8 {
                scope.spawn(|| {
                    started.fetch_add(1, Ordering::SeqCst);
                    let _permit = host.acquire();
                    let in_flight = now.fetch_add(1, Ordering::SeqCst) + 1;
                    peak.fetch_max(in_flight, Ordering::SeqCst);
                    // The first permits are held until every thread competes for one.
                    while started.load(Ordering::SeqCst) < 8 {
                        std::thread::yield_now();
                    }
                    pair.wait();
                    now.fetch_sub(1, Ordering::SeqCst);
                });
            }
        });
        assert_eq!(peak.into_inner(), 2);
    }
}
