//! Stable identifiers of findings in SARIF and GitLab reports.

use std::fmt::Write;

use sha2::{Digest, Sha256};

use crate::group::Group;

/// Hashes the finding's rule, file, object and key. Positions and wording are not included, so
/// the result survives moved lines and reworded messages. A nonzero `occurrence` distinguishes
/// findings that would otherwise collide.
pub(crate) fn fingerprint(group: &Group<'_>, file: Option<&str>, occurrence: usize) -> String {
    let finding = group.first.finding;
    let mut parts = vec![finding.rule.to_owned()];
    let mut add = |part: &str| parts.push(lint::internal::hashable(finding, part).into());
    match file {
        Some(file) => add(file),
        None => add(&finding
            .components
            .first()
            .map(ToString::to_string)
            .unwrap_or_default()),
    }
    if let Some(object) = &finding.object {
        add(&object.to_string());
    }
    let names = finding.key_names();
    match names.is_empty() {
        true => add(&finding.opaque_key()),
        false => names.into_iter().for_each(&mut add),
    }
    if occurrence > 0 {
        parts.push(occurrence.to_string());
    }
    digest(parts.iter().map(String::as_str))
}

/// Hashes a list of strings to 64 hexadecimal digits.
pub(crate) fn digest<'a>(parts: impl Iterator<Item = &'a str>) -> String {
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
