//! Finds host names in configuration strings.

use crate::types::address::{leading_port, service_addresses};

/// A host that a string refers to.
pub(crate) struct Host<'a> {
    pub name: &'a str,
    pub port: Option<u16>,
    pub scheme: Option<&'a str>,
}

/// The endings of variable and flag names whose value is a host.
const HOST_KEYS: [&str; 6] = ["host", "hostname", "addr", "address", "server", "endpoint"];

/// Returns the hosts in a value: URLs, `host:port` pairs, names with `.svc`, and the word after a
/// key such as `DB_HOST`. Comment lines are skipped.
pub(crate) fn hosts<'a>(key: &'a str, value: &'a str) -> Vec<Host<'a>> {
    let mut found = Vec::new();
    let mut previous = key;
    for line in uncommented_lines(value) {
        let words = line.split(|c: char| c.is_whitespace() || "\"'`,;=[]<>|".contains(c));
        for word in words.filter(|word| !matches!(*word, "" | ":")) {
            found.extend(host(word, previous));
            previous = word;
        }
        previous = "";
    }
    found
}

/// Returns the lines that are not comments in common configuration formats.
pub(crate) fn uncommented_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines()
        .map(str::trim_start)
        .filter(|line| !line.starts_with(['#', ';']) && !line.starts_with("//"))
}

fn host<'a>(word: &'a str, key: &str) -> Option<Host<'a>> {
    let (scheme, rest) = word
        .split_once("://")
        .map_or((None, word), |(scheme, rest)| (Some(scheme), rest));
    // Credentials may contain a slash, and must never be mistaken for the host.
    let rest = rest.rsplit('@').next()?;
    let rest = rest.strip_prefix("tcp(").unwrap_or(rest);
    let rest = if scheme == Some("dns") {
        rest.trim_start_matches('/')
    } else {
        rest
    };
    let authority = rest.split(['/', '?', '#', ')']).next()?;
    let (name, port) = authority
        .split_once(':')
        .map_or((authority, None), |(name, port)| (name, leading_port(port)));
    let is_name = name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name
            .bytes()
            .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'.' | b'-'));
    let is_host = is_name
        && (scheme.is_some()
            || port.is_some()
            || is_host_key(key)
            || service_addresses(name).next().is_some());
    is_host.then_some(Host {
        name: name.trim_end_matches('.'),
        port,
        scheme,
    })
}

fn is_host_key(key: &str) -> bool {
    let key = key.trim_end_matches(':').to_ascii_lowercase();
    HOST_KEYS.iter().any(|ending| key.ends_with(ending))
}
