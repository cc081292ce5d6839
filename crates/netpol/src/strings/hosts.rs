//! The hosts and addresses among the words of a string.

use std::collections::BTreeSet;

use ecow::EcoString;

use super::split::{Joint, Word, is_separator, words};
use crate::address::{leading_port, service_addresses};
use crate::hint::{is_cloud_setting, is_external_name};
use crate::words::{HOST_KEYS, SERVED_KEYS};

/// A host that a string refers to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Host {
    /// Its name or IP address.
    pub name: EcoString,
    /// The port after it.
    pub port: Option<u16>,
    /// The scheme of its URL.
    pub scheme: Option<EcoString>,
    /// Whether a variable or a template supplies the port.
    pub has_unknown_port: bool,
}

impl Host {
    /// Returns the namespace and name of the Service that it stands for in the namespace `own`, and
    /// whether it has `.svc`.
    pub fn service<'a>(&'a self, own: &'a str) -> (&'a str, &'a str, bool) {
        let address = service_addresses(&self.name).find(|it| it.domain != "clusterset.local");
        let (name, namespace) = self.name.split_once('.').unwrap_or((&self.name, own));
        address.map_or((namespace, name, false), |it| (it.namespace, it.name, true))
    }

    /// Returns the port, or the default of its scheme.
    pub fn effective_port(&self) -> Option<u16> {
        self.port.or(
            match self.scheme.as_deref().filter(|_| !self.has_unknown_port) {
                Some("http") => Some(80),
                Some("https") => Some(443),
                _ => None,
            },
        )
    }
}

/// The hosts in a string.
pub(crate) struct Hosts {
    pub list: BTreeSet<Host>,
    /// Whether a template or an unknown value may complete further ones.
    pub is_partial: bool,
    /// Whether it suggests an external host that is not in the list.
    pub has_hint: bool,
}

impl Hosts {
    /// Returns a copy in which the hosts without a port have this one.
    pub fn with_port(&self, port: u16) -> Hosts {
        let list = self.list.iter().map(|host| Host {
            port: host.port.or(Some(port)),
            ..host.clone()
        });
        Hosts {
            list: list.collect(),
            ..*self
        }
    }
}

/// The maximum number of hosts in one value.
const MAX_HOSTS: usize = 256;

/// Returns the hosts in a value: URLs, `host:port` pairs, names with `.svc`, and the word after a
/// key such as `DB_HOST`. Comment lines are skipped. Only a generated policy `needs_hints`.
pub(crate) fn hosts(key: &str, value: &str, needs_hints: bool) -> Hosts {
    let (mut list, mut is_partial) = (BTreeSet::new(), yaml::unknown::contains_part(value));
    let mut has_hint = needs_hints && !matches!(value, "" | "false") && is_cloud_setting(key);

    // Files are full of dotted words that are no hosts.
    let finds_hints = needs_hints && !value.trim().contains('\n');
    for word in words(key, value) {
        let text = word.text;
        match word.host() {
            Some(host) if yaml::unknown::contains_part(&host.name) => {}
            Some(host) => {
                list.insert(host);
            }
            None => {
                is_partial |= has_service(text);
                has_hint |= finds_hints
                    && (is_external_name(text) || text.starts_with("--") && is_cloud_setting(text));
            }
        }

        if list.len() == MAX_HOSTS {
            is_partial = true;
            break;
        }
    }

    Hosts {
        list,
        is_partial,
        has_hint,
    }
}

/// Whether the words after `host` are a record of `pg_hba.conf`, which admits clients and calls nobody:
/// a database, a user, an address with an optional mask, and a method.
fn is_access_rule<'a>(words: impl Iterator<Item = &'a str>) -> bool {
    const METHODS: [&str; 9] = [
        "trust",
        "reject",
        "md5",
        "scram-sha-256",
        "cert",
        "ident",
        "gss",
        "ldap",
        "pam",
    ];

    words
        .take(5)
        .enumerate()
        .any(|(position, word)| match position {
            0 => matches!(word, "all" | "replication" | "sameuser"),
            1 | 2 => false,
            _ => METHODS.contains(&word),
        })
}

impl Word<'_> {
    /// Reads it as a host or an address.
    pub(super) fn host(self) -> Option<Host> {
        let has_key = self.joint != Joint::Break && is_host_key(self.key);
        if has_key && self.key == "host" && self.joint == Joint::Space {
            let rest = self
                .rest
                .split(is_separator)
                .filter(|word| !word.is_empty());
            if is_access_rule(std::iter::once(self.text).chain(rest)) {
                return None;
            }
        }

        if has_service(self.text) {
            host(self.text, has_key).or_else(|| embedded_host(self.text))
        } else if has_key || self.text.as_bytes().contains(&b':') {
            host(self.text, has_key)
        } else {
            None
        }
    }

    /// Reads it as a name under which something is served, and which nobody need call.
    pub(super) fn served_host(self) -> Option<Host> {
        (self.text.contains('.') && SERVED_KEYS.matches(self.key)).then(|| host(self.text, true))?
    }
}

fn has_service(word: &str) -> bool {
    word.as_bytes().windows(4).any(|part| part == b".svc")
}

/// Returns the Service in a word of an unknown syntax.
fn embedded_host(word: &str) -> Option<Host> {
    let address = service_addresses(word).next()?;
    Some(Host {
        name: ecow::eco_format!(
            "{}.{}.svc.{}",
            address.name,
            address.namespace,
            address.domain
        )
        .trim_end_matches('.')
        .into(),
        port: address.port,
        scheme: None,
        has_unknown_port: false,
    })
}

fn host(word: &str, has_key: bool) -> Option<Host> {
    let (scheme, rest) = match word.as_bytes().windows(3).position(|part| part == b"://") {
        Some(end) => (Some(&word[..end]), &word[end + 3..]),
        None => (None, word),
    };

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
            || has_key
            || service_addresses(name).next().is_some());

    is_host.then(|| Host {
        name: name.trim_end_matches('.').into(),
        port,
        scheme: scheme.map(Into::into),
        has_unknown_port: port.is_none() && authority.contains(':'),
    })
}

/// Whether the name of a variable or flag suggests that its value is a host.
pub fn is_host_key(key: &str) -> bool {
    HOST_KEYS.matches(key.trim_end_matches(':'))
}
