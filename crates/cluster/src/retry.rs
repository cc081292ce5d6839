//! Retries during an outage of the API server. Callers bound the total time.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use crate::ClusterError;

const FIRST_DELAY: Duration = Duration::from_millis(250);
const MAX_DELAY: Duration = Duration::from_secs(2);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// A starting API server responds with 403 or 404 until it has loaded roles and CRDs.
const STARTUP: Duration = Duration::from_secs(20);

/// Exponential backoff.
#[derive(Default)]
pub(crate) struct Backoff {
    delay: Duration,
    last_outage: Option<Instant>,
}

impl Backoff {
    /// Returns the delay before the next attempt, or `None` if the error is permanent.
    pub fn after(&mut self, error: &ClusterError) -> Option<Duration> {
        match error {
            ClusterError::Unavailable(_) => self.last_outage = Some(Instant::now()),
            ClusterError::Expired => {}
            _ if self
                .last_outage
                .is_some_and(|outage| outage.elapsed() < STARTUP) => {}
            _ => return None,
        }
        self.delay = (self.delay * 2).clamp(FIRST_DELAY, MAX_DELAY);
        Some(self.delay)
    }
}

/// Repeats an idempotent request until it succeeds or fails permanently. Reports the first error
/// that it retries.
pub(crate) async fn retry<T, F: Future<Output = kube::Result<T>>>(
    request: impl Fn() -> F,
    report: impl FnOnce(ClusterError),
) -> Result<T, ClusterError> {
    let mut backoff = Backoff::default();
    let mut report = Some(report);
    loop {
        let error = match timeout(REQUEST_TIMEOUT, request()).await {
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(error)) => error.into(),
            Err(_) => ClusterError::Unavailable("the request timed out".into()),
        };
        let Some(delay) = backoff.after(&error) else {
            return Err(error);
        };
        if let Some(report) = report.take() {
            report(error);
        }
        sleep(delay).await;
    }
}
