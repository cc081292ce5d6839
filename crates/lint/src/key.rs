//! The identity of a finding, independent of the wording of its message.

use std::fmt::Display;

use ecow::{EcoString, eco_format};
use model::{Identity, SourceKey};

use crate::Finding;

/// The names that distinguish a finding from others of the same rule.
///
/// Baseline, SARIF and GitLab fingerprints hash the key, so a released rule must keep its keys.
/// If the key is empty, they hash the names that the message quotes in backticks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FindingKey(Vec<Part>);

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
        FindingKey(names.map(Part::Name).collect())
    }

    pub(crate) fn from_legacy_text(text: EcoString) -> Self {
        FindingKey(vec![Part::Legacy(text)])
    }

    pub(crate) fn append(&mut self, other: FindingKey) {
        self.0.extend(other.0);
    }

    /// Whether no key was set.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Replaces a secret, so that a fingerprint cannot be used to confirm a guess of it.
    pub fn redact(&mut self, secret: &str, replacement: &str) {
        for Part::Name(text) | Part::Legacy(text) in &mut self.0 {
            *text = text.replace(secret, replacement);
        }
    }
}

impl Finding {
    /// Returns the names that fingerprints hash, in order.
    pub fn key_names(&self) -> Vec<&str> {
        if self.key.is_empty() {
            return quoted(&self.message);
        }
        let names = self.key.0.iter().flat_map(|part| match part {
            Part::Name(name) => vec![name.as_str()],
            Part::Legacy(text) => quoted(text),
        });
        names.collect()
    }

    /// Returns the string that SARIF and GitLab fingerprints hash if [`Finding::key_names`] is
    /// empty. It has no digits, because unrelated edits change counts and durations.
    pub fn opaque_key(&self) -> String {
        let text = match self.key.0.first() {
            Some(Part::Name(text) | Part::Legacy(text)) => text,
            None => &self.message,
        };
        text.chars().filter(|c| !c.is_ascii_digit()).collect()
    }
}

/// Returns the names that a phrase quotes, without its wording, or else the whole phrase.
pub(crate) fn names_in(phrase: &str) -> EcoString {
    match phrase.contains('`') {
        true => quoted(phrase).join("\n").into(),
        false => phrase.into(),
    }
}

fn quoted(text: &str) -> Vec<&str> {
    text.split('`').skip(1).step_by(2).collect()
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
        FindingKey(vec![Part::Name(name)])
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
