//! The retry policy.

use std::time::{Duration, SystemTime};

use super::{NetworkLimits, Reply};
use crate::Error;
use crate::url::Url;

/// The action to take after an attempt.
pub(super) enum Decision {
    /// Return the result.
    Done,
    /// Fail, because no attempts remain or the requested delay is too long.
    GiveUp {
        /// The `Retry-After` delay.
        after: Option<Duration>,
    },
    /// Send the request again.
    Retry {
        /// The delay before the retry.
        pause: Duration,
        /// Whether the delay applies to all requests to the host.
        host_wide: bool,
    },
}

/// Decides whether to retry. `attempt` starts at 1.
pub(super) fn decide(
    result: &Result<Reply, Error>,
    last: bool,
    attempt: u32,
    limits: &NetworkLimits,
) -> Decision {
    let pause = backoff(attempt, limits);
    match result {
        Ok(reply) if is_retryable(reply.status) => {
            let after = reply.header("retry-after").and_then(parse_retry_after);
            let pause = after.map_or(pause, |after| after.max(pause));
            match last || pause > limits.longest_pause {
                true => Decision::GiveUp { after },
                false => Decision::Retry {
                    pause,
                    host_wide: reply.status == 429 || after.is_some(),
                },
            }
        }
        // An interrupted transfer may succeed on retry.
        Err(Error::Answer { .. }) if !last => Decision::Retry {
            pause,
            host_wide: false,
        },
        _ => Decision::Done,
    }
}

/// Returns the error for a request that will not be retried.
pub(super) fn final_error(
    result: Result<Reply, Error>,
    at: &Url,
    after: Option<Duration>,
) -> Error {
    match result {
        Err(error) => error,
        Ok(reply) if reply.status == 429 => Error::RateLimited {
            host: at.authority(),
            after: after.map(|after| after.as_secs()),
        },
        Ok(reply) => Error::Status {
            at: at.bare(),
            status: reply.status,
        },
    }
}

fn is_retryable(status: u16) -> bool {
    matches!(status, 429 | 500 | 502 | 503 | 504)
}

fn backoff(attempt: u32, limits: &NetworkLimits) -> Duration {
    let factor = 1u32
        .checked_shl(attempt.saturating_sub(1))
        .unwrap_or(u32::MAX);
    let pause = limits.pause.saturating_mul(factor);
    pause.min(limits.longest_pause)
}

/// Parses a `Retry-After` value, either seconds or a date.
fn parse_retry_after(value: &str) -> Option<Duration> {
    let value = value.trim();
    if let Ok(seconds) = value.parse::<u64>() {
        return Some(Duration::from_secs(seconds));
    }
    let at = httpdate::parse_http_date(value).ok()?;
    Some(at.duration_since(SystemTime::now()).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_and_seconds_are_read() {
        let century = Duration::from_hours(100 * 365 * 24);
        assert!(parse_retry_after("Fri, 31 Dec 9999 23:59:59 GMT") > Some(century));
        assert_eq!(parse_retry_after("tomorrow"), None);
        assert_eq!(parse_retry_after(" 120 "), Some(Duration::from_secs(120)));
        assert_eq!(
            parse_retry_after("Sun, 06 Nov 1994 08:49:37 GMT"),
            Some(Duration::ZERO)
        );
    }

    #[test]
    fn backoff_is_exponential_and_capped() {
        let limits = NetworkLimits::default();
        let pauses: Vec<u128> = [1, 2, 3, 40]
            .into_iter()
            .map(|attempt| backoff(attempt, &limits).as_millis())
            .collect();
        assert_eq!(pauses, [500, 1000, 2000, 60_000]);
    }
}
