//! Identifiers of findings that survive unrelated edits.

use std::fmt::Write;

use lint::Finding;
use sha2::{Digest, Sha256};
use yaml::SourceMap;

/// The length of the truncated digest, enough to distinguish findings of one component and
/// rule.
const BYTES: usize = 8;

/// A longer span is an enclosing node rather than the offending value.
const MAX_SUBJECT: usize = 200;

/// Hashes the rule, entrypoint, component, object and offending source text into 16 hexadecimal
/// digits. The finding's key replaces source text that is missing, long or multi-line.
///
/// Positions, file names and wording are not included, so the result survives moved lines,
/// renamed files and fluxlint upgrades.
pub fn fingerprint(finding: &Finding, source_map: &SourceMap) -> String {
    let mut digest = Sha256::new();
    let mut add = |part: &str| {
        digest.update((part.len() as u64).to_le_bytes());
        digest.update(part.as_bytes());
    };
    add(finding.rule);
    add(&finding.entrypoint);
    let component = finding.components.first().map(ToString::to_string);
    add(&component.unwrap_or_default());
    let object = finding.object.as_ref().map(ToString::to_string);
    add(&object.unwrap_or_default());
    match subject(finding, source_map) {
        Some(subject) => add(&subject),
        None => finding.key_names().into_iter().for_each(&mut add),
    }
    let mut text = String::with_capacity(2 * BYTES);
    for byte in digest.finalize().iter().take(BYTES) {
        let _ = write!(text, "{byte:02x}");
    }
    text
}

/// Returns the source text at the finding's span, if it is one short line.
fn subject(finding: &Finding, source_map: &SourceMap) -> Option<String> {
    let span = source_map.location(finding.span?)?.span;
    let file = source_map.get(span.file)?;
    let text = file
        .text
        .get(span.start as usize..span.end as usize)?
        .trim();
    let is_short = !text.is_empty() && text.len() <= MAX_SUBJECT && !text.contains('\n');
    is_short.then(|| text.to_owned())
}
