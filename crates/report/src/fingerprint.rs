//! Stable identifiers of findings in SARIF and GitLab reports.

use std::fmt::Write;

use model::{ComponentKey, Identity};
use sha2::{Digest, Sha256};

use crate::resolved::{Finding, Location};

/// What identifies a finding among those of its rule. It has no positions and no wording, so it
/// survives moved lines and reworded messages.
#[derive(Clone, serde::Serialize, serde::Deserialize)]
pub(crate) struct Key {
    /// The file or else the component, and the object.
    subjects: Vec<String>,
    /// The names that the rule gives.
    pub names: Vec<String>,
}

impl Key {
    pub fn new(
        location: Option<&Location>,
        component: Option<&ComponentKey>,
        object: Option<&Identity>,
        names: Vec<String>,
    ) -> Self {
        let mut subjects = vec![match location {
            Some(location) => location.file.to_string(),
            None => component.map(ToString::to_string).unwrap_or_default(),
        }];
        subjects.extend(object.map(ToString::to_string));
        Key { subjects, names }
    }

    /// Replaces the secrets in every part.
    pub fn mask(&mut self, mask: impl Fn(&str) -> String) {
        for part in self.subjects.iter_mut().chain(&mut self.names) {
            *part = mask(part);
        }
    }
}

/// Hashes the rule and key of a finding. A nonzero `occurrence` distinguishes findings that would
/// otherwise collide.
pub(crate) fn fingerprint(finding: &Finding, occurrence: usize) -> String {
    let occurrence = (occurrence > 0).then(|| occurrence.to_string());
    let Key { subjects, names } = &finding.key;
    let parts = subjects.iter().chain(names).chain(&occurrence);
    digest([finding.rule].into_iter().chain(parts.map(String::as_str)))
}

/// Hashes a list of strings to 64 hexadecimal digits.
pub fn digest<'a>(parts: impl Iterator<Item = &'a str>) -> String {
    let mut digest = Sha256::new();
    for part in parts {
        digest.update((part.len() as u64).to_le_bytes());
        digest.update(part.as_bytes());
    }
    let mut text = String::with_capacity(64);
    for byte in digest.finalize() {
        let _ = write!(text, "{byte:02x}");
    }
    text
}
