//! Stable identifiers of findings in SARIF and GitLab reports.

use std::fmt::Write;

use sha2::{Digest, Sha256};

use crate::group::Group;

/// Hashes the finding's rule, file, object and key. Positions and wording are not included, so
/// the result survives moved lines and reworded messages. A nonzero `occurrence` distinguishes
/// findings that would otherwise collide.
pub(crate) fn fingerprint(group: &Group<'_>, file: Option<&str>, occurrence: usize) -> String {
    let finding = group.first.finding;
    let mut digest = Sha256::new();
    let mut write = |part: &str| {
        digest.update((part.len() as u64).to_le_bytes());
        digest.update(part.as_bytes());
    };
    write(finding.rule);
    let mut add = |part: &str| write(&lint::internal::hashable(finding, part));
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
        write(&occurrence.to_string());
    }
    let mut text = String::with_capacity(64);
    for byte in digest.finalize() {
        let _ = write!(text, "{byte:02x}");
    }
    text
}
