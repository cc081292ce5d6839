//! The identity of a finding, independent of the wording of its message.

use std::fmt::Display;

use ecow::{EcoString, eco_format};
use model::{Identity, SourceKey};

use crate::Finding;
use crate::compat::message::{Original, hashed_names};
use crate::compat::secrets::Secrets;

/// The names that distinguish a finding from others of the same rule.
///
/// Baseline, SARIF and GitLab fingerprints hash the key, so a released rule must keep its keys.
/// If the key is empty, they hash the names that the message quotes in backticks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FindingKey {
    parts: Vec<Part>,
    pub(crate) secrets: Secrets,
    pub(crate) original: Original,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Name(EcoString),
    /// Text that contributes the names it quotes in backticks.
    Legacy(EcoString),
}

impl FindingKey {
    /// Creates a key from names. Their order matters.
    pub fn new(names: impl IntoIterator<Item = impl Display>) -> Self {
        let names = names.into_iter().map(|name| eco_format!("{name}"));
        FindingKey::from_parts(names.map(Part::Name).collect())
    }

    fn from_parts(parts: Vec<Part>) -> Self {
        FindingKey {
            parts,
            ..FindingKey::default()
        }
    }

    pub(crate) fn from_legacy_text(text: EcoString) -> Self {
        FindingKey::from_parts(vec![Part::Legacy(text)])
    }

    pub(crate) fn append(&mut self, other: FindingKey) {
        self.parts.extend(other.parts);
    }

    /// Whether no key was set.
    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// Returns the names that fingerprints hash. An empty key stands for those in the message.
    pub(crate) fn names<'a>(&'a self, message: &'a str) -> Vec<&'a str> {
        if self.is_empty() {
            return hashed_names(message);
        }

        let names = self.parts.iter().flat_map(|part| match part {
            Part::Name(name) => vec![name.as_str()],
            Part::Legacy(text) => hashed_names(text),
        });
        names.collect()
    }

    /// Replaces a secret, so that a fingerprint cannot be used to confirm a guess of it.
    pub fn redact(&mut self, secret: &str, replacement: &str) {
        for text in self.texts_mut() {
            *text = text.replace(secret, replacement);
        }
    }

    pub(crate) fn texts_mut(&mut self) -> impl Iterator<Item = &mut EcoString> {
        self.parts
            .iter_mut()
            .map(|(Part::Name(text) | Part::Legacy(text))| text)
    }
}

impl Finding {
    /// Returns the names that fingerprints hash, in order.
    pub fn key_names(&self) -> Vec<&str> {
        self.key.names(&self.message)
    }

    /// Returns the string that SARIF and GitLab fingerprints hash if [`Finding::key_names`] is
    /// empty. It has no digits, because unrelated edits change counts and durations.
    pub fn opaque_key(&self) -> String {
        let text = match self.key.parts.first() {
            Some(Part::Name(text) | Part::Legacy(text)) => text,
            None => &self.message,
        };
        text.chars().filter(|c| !c.is_ascii_digit()).collect()
    }
}

/// Returns `namespace/name`, or `name` for an object without a namespace.
pub(crate) fn object_name(identity: &Identity) -> EcoString {
    match identity.namespace.as_str() {
        "" => identity.name.clone(),
        namespace => eco_format!("{namespace}/{}", identity.name),
    }
}

impl From<&str> for FindingKey {
    fn from(name: &str) -> Self {
        FindingKey::new([name])
    }
}

impl From<EcoString> for FindingKey {
    fn from(name: EcoString) -> Self {
        FindingKey::from_parts(vec![Part::Name(name)])
    }
}

impl From<&EcoString> for FindingKey {
    fn from(name: &EcoString) -> Self {
        name.clone().into()
    }
}

impl From<&Identity> for FindingKey {
    fn from(object: &Identity) -> Self {
        object_name(object).into()
    }
}

impl From<&SourceKey> for FindingKey {
    fn from(source: &SourceKey) -> Self {
        eco_format!("{}/{}", source.namespace, source.name).into()
    }
}
