//! The kinds of failed attempts, which decide what is retried.

use std::time::{Duration, SystemTime};

use super::Reply;
use crate::Error;

/// The longest window of a rate limit that is worth waiting for.
const LONGEST_BURST_WINDOW: Duration = Duration::from_secs(60);

/// A failed attempt.
#[derive(Debug)]
pub(crate) struct Failure {
    pub error: Error,
    pub fault: Fault,
    /// The delay that the server asks for.
    pub retry_after: Option<Duration>,
}

/// What a failure says about the host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// The host works, and another attempt would end in the same way.
    Final,
    /// The host limits the rate of requests.
    Limited,
    /// This request failed, by a server error or a broken connection.
    Transient,
    /// The host refused the connection, or did not accept it in time.
    NoConnection,
    /// The response did not arrive in time. As in go-containerregistry, this is not retried.
    Timeout,
    /// No request can succeed: an unknown name, a blocked address or a TLS error.
    Unusable,
}

impl Failure {
    pub fn new(fault: Fault, error: Error) -> Self {
        Failure {
            error,
            fault,
            retry_after: None,
        }
    }

    /// Returns the failure for a response whose status is retried.
    pub(super) fn of_reply(reply: &Reply) -> Option<Self> {
        if !is_retryable(reply.status) {
            return None;
        }

        let retry_after = reply.header("retry-after").and_then(parse_retry_after);
        let error = match reply.status {
            429 => Error::RateLimited {
                host: reply.url.authority(),
                after: retry_after.map(|after| after.as_secs()),
            },
            status => Error::Status {
                at: reply.url.bare(),
                status,
            },
        };

        if is_quota_exhausted(reply) {
            return Some(Failure::new(Fault::Final, error));
        }

        Some(Failure {
            retry_after,
            ..Failure::from(error)
        })
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let fault = match &error {
            Error::RateLimited { .. } => Fault::Limited,
            Error::Status { status, .. } if is_retryable(*status) => Fault::Transient,
            Error::Unreachable { .. } => Fault::NoConnection,
            Error::TooSlow { .. } => Fault::Timeout,
            Error::Tls { .. } | Error::PrivateNetwork { .. } => Fault::Unusable,
            _ => Fault::Final,
        };
        Failure::new(fault, error)
    }
}

/// Whether go-containerregistry or Helm's registry client retries a status.
pub(crate) fn is_retryable(status: u16) -> bool {
    matches!(status, 408 | 429 | 499..=599)
}

/// Whether a response reports a quota that lasts longer than any retry, unlike a limit on bursts.
fn is_quota_exhausted(reply: &Reply) -> bool {
    if reply.status != 429 {
        return false;
    }

    // Docker Hub sends the remaining pulls, and the window in seconds: `0;w=21600`.
    let remaining = reply.header("ratelimit-remaining").unwrap_or_default();
    let window = remaining
        .strip_prefix("0;w=")
        .and_then(|it| it.parse().ok());

    // A proxy may pass on only its message.
    window.is_some_and(|seconds| Duration::from_secs(seconds) > LONGEST_BURST_WINDOW)
        || String::from_utf8_lossy(&reply.body).contains("pull rate limit")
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
}
