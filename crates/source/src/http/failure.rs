//! Classification of transport errors.

use std::io;
use std::time::Instant;

use ecow::eco_format;
use ureq::Timeout;

use super::private;
use crate::Error;
use crate::url::Url;

/// Whether an error affects every request to the host.
pub(super) fn is_host_error(error: &Error) -> bool {
    matches!(
        error,
        Error::Unreachable { .. } | Error::PrivateNetwork { .. } | Error::Tls { .. }
    )
}

/// Classifies the error of a request that received no response.
pub(super) fn classify(error: ureq::Error, at: &Url, started: Instant) -> Error {
    let host = at.authority();
    let unreachable = |why: &dyn std::fmt::Display| Error::Unreachable {
        host: host.clone(),
        why: eco_format!("{why}"),
    };
    let waited = || {
        eco_format!(
            "no response within {} s",
            started.elapsed().as_secs().max(1)
        )
    };
    match error {
        ureq::Error::HostNotFound => unreachable(&"no such host"),
        ureq::Error::Timeout(Timeout::Resolve | Timeout::Connect) => unreachable(&waited()),
        ureq::Error::Timeout(_) => Error::TooSlow {
            at: at.bare(),
            why: waited(),
        },
        ureq::Error::ConnectionFailed => unreachable(&"connection failed"),
        ureq::Error::InvalidProxyUrl => unreachable(&"invalid proxy URL"),
        ureq::Error::ConnectProxyFailed(why) => unreachable(&eco_format!("proxy error: {why}")),
        ureq::Error::Tls(why) => tls(at, &why),
        ureq::Error::Rustls(error) => tls(at, &error),
        ureq::Error::Pem(_) => tls(at, &"a certificate or key file is not valid"),
        ureq::Error::Io(error) => classify_io(&error, at),
        error => Error::answer(at.bare(), error),
    }
}

fn tls(at: &Url, why: &dyn std::fmt::Display) -> Error {
    Error::Tls {
        host: at.authority(),
        why: eco_format!("{why}"),
    }
}

fn classify_io(error: &io::Error, at: &Url) -> Error {
    let host = at.authority();
    if private::is_refusal(error) {
        return Error::PrivateNetwork { host };
    }
    match error.kind() {
        // At this point only the TLS handshake has read any data.
        io::ErrorKind::InvalidData if at.is_secure() => tls(at, error),
        io::ErrorKind::ConnectionReset
        | io::ErrorKind::ConnectionAborted
        | io::ErrorKind::BrokenPipe
        | io::ErrorKind::UnexpectedEof
        | io::ErrorKind::InvalidData => Error::answer(at.bare(), error),
        _ => Error::Unreachable {
            host,
            why: match error.to_string() {
                // The system resolver's message is verbose.
                text if text.contains("lookup address") => "no such host".into(),
                text => eco_format!("{text}"),
            },
        },
    }
}
