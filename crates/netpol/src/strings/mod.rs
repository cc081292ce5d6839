//! Types the words of configuration strings, by their key or their shape.
//!
//! [`classify`] gives each word its one type. A caller that needs a single type asks each [`Word`]
//! for it, which is faster.

mod hosts;
mod split;
mod variables;

pub use hosts::{Host, is_host_key};
pub(crate) use hosts::{Hosts, hosts};
use kubeapi::internal::words::SWITCHES;
use split::Joint;
pub use split::{Scalar, Word, scalars, uncommented_lines, words};
pub use variables::{is_variable_name, variables};

use crate::words::{
    BROKEN_SCHEMES, LISTEN_SETTINGS, LOOPBACK_HOSTS, NAMESPACE_KEYS, REMOTE_SETTINGS,
    UNCALLED_KEYS, WILDCARD_HOSTS,
};

/// The meaning of a word.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Type<'a> {
    /// A host, or an address with a scheme or a port.
    Host(Host),
    /// A URL that no client accepts, with its faulty start.
    BrokenUrl(&'a str),
    /// A namespace, though not necessarily one of Kubernetes.
    Namespace,
    /// A port on which the program listens.
    Port(u16),
    /// An absolute path.
    Path(&'a str),
    /// An image, or its repository.
    Image,
    /// A value that switches something on or off.
    Switch,
}

/// An address of the pod itself.
pub struct LocalAddress {
    /// Its port, if it has one.
    pub port: Option<u16>,
    /// Whether only the pod can connect to it.
    pub is_loopback: bool,
}

/// Iterates over the words of a string that have a type.
pub fn classify<'a>(key: &'a str, text: &'a str) -> impl Iterator<Item = (Word<'a>, Type<'a>)> {
    let mut list_key = None;
    words(key, text).filter_map(move |mut word| {
        // Each item of `NAMESPACES=a,b` has that key, unless it is the next key itself.
        if let Some(key) = list_key.take()
            && word.joint == Joint::Comma
            && !word.is_key()
        {
            (word.key, word.joint) = (key, Joint::Assignment);
        }

        let found = word.classify()?;
        if found == Type::Namespace {
            list_key = Some(word.key);
        }
        Some((word, found))
    })
}

impl<'a> Word<'a> {
    fn classify(self) -> Option<Type<'a>> {
        // The key comes first, because `redis:7` has the shape of an address too.
        self.type_of_key()
            .or_else(|| self.broken_scheme().map(Type::BrokenUrl))
            .or_else(|| self.listening_port().map(Type::Port))
            .or_else(|| self.path().map(Type::Path))
            .or_else(|| self.host().or_else(|| self.served_host()).map(Type::Host))
    }

    fn type_of_key(self) -> Option<Type<'a>> {
        if self.joint != Joint::Assignment || self.text.starts_with('-') || self.is_key() {
            return None;
        }

        // The last word of a key says what its value is, but `createNamespace` is a switch.
        let key = self.key.to_ascii_lowercase();
        let is_switch =
            key.contains("disable") || SWITCHES.words.iter().any(|word| key.contains(word));
        let is_boolean = ["true", "false"]
            .iter()
            .any(|word| self.text.eq_ignore_ascii_case(word));
        if is_boolean || is_switch && self.text.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            Some(Type::Switch)
        } else if NAMESPACE_KEYS.matches(&key) {
            Some(Type::Namespace)
        } else if key.ends_with("image") || key == "repository" {
            Some(Type::Image)
        } else {
            None
        }
    }

    fn is_key(self) -> bool {
        self.text.ends_with(':')
            || self
                .rest
                .trim_start_matches(['"', ' '])
                .starts_with(['=', ':'])
    }

    /// Whether its key shows that the program only compares it with other addresses.
    pub fn is_pattern(self) -> bool {
        UNCALLED_KEYS.matches(self.key)
    }

    fn broken_scheme(self) -> Option<&'static str> {
        BROKEN_SCHEMES.words.iter().copied().find(|start| {
            let rest = self.text.strip_prefix(start);
            rest.is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_alphanumeric()))
        })
    }

    fn without_scheme(self) -> &'a str {
        self.text
            .split_once("://")
            .map_or(self.text, |(_, rest)| rest)
    }

    /// Returns the port on which it seems to make its program listen.
    pub fn listening_port(self) -> Option<u16> {
        let address = self
            .without_scheme()
            .split(['/', '&'])
            .next()?
            .trim_end_matches('}');
        let (host, number) = address
            .rsplit_once(':')
            .map_or((None, address), |(host, port)| (Some(host), port));
        let number = number.parse::<u16>().ok().filter(|number| *number > 0)?;

        let key = self.key.to_ascii_lowercase();
        let binds = LISTEN_SETTINGS.matches(&key);
        let listens = match host {
            Some(host) if LOOPBACK_HOSTS.matches(host) => binds,
            Some(host) => WILDCARD_HOSTS.matches(host),
            None => binds || key == "-p" || key.ends_with("port") && !REMOTE_SETTINGS.matches(&key),
        };
        listens.then_some(number)
    }

    /// Reads it as an address of the pod itself.
    pub fn local_address(self) -> Option<LocalAddress> {
        let address = self.without_scheme();
        let split = address
            .rsplit_once(':')
            .and_then(|(host, port)| Some((host, Some(port.parse().ok()?))));
        let (host, port) = split.unwrap_or((address, None));

        // Alone, `*` and `+` are patterns and operators.
        let is_wildcard = WILDCARD_HOSTS.matches(host) && (port.is_some() || host.len() > 1);
        let is_loopback = LOOPBACK_HOSTS.matches(host);
        (is_wildcard || is_loopback).then_some(LocalAddress { port, is_loopback })
    }

    /// Reads it as a literal absolute path.
    pub fn path(self) -> Option<&'a str> {
        let path = self
            .text
            .split('&')
            .next()?
            .trim_start_matches("file:")
            .trim_end_matches([')', '}', '/']);
        let path = path.strip_prefix("//").unwrap_or(path);
        let is_literal = path.starts_with('/')
            && path.chars().all(|c| c.is_ascii_alphanumeric() || "/._-".contains(c))
            && !yaml::unknown::contains_part(path)
            // The start of a glob, as in `/etc/app/[a-z].conf`.
            && !self.rest.starts_with('[');
        is_literal.then_some(path)
    }
}
