//! Interprets entries of format version 1, which describe a group only in their message.

use lint::Finding;

use crate::record::Entry;

/// Whether an entry with the finding's fingerprint covers all of the finding.
pub(crate) fn covers(entry: &Entry, finding: &Finding) -> bool {
    // Different cycles can start at the same line.
    let is_other_cycle = finding.rule == "FL-G002"
        && entry.message.contains('`')
        && !finding
            .key_names()
            .iter()
            .all(|name| quoted(entry).any(|known| known == *name));
    !is_other_cycle && finding.merged_notes().count() <= group_size(entry)
}

/// Whether a finding is what remains of a recorded group without its first member, which
/// determined the fingerprint.
pub(crate) fn is_remainder(entry: &Entry, finding: &Finding) -> bool {
    entry.rule == finding.rule
        && entry.entrypoint == crate::record::directory(&finding.entrypoint)
        && (1..group_size(entry)).contains(&finding.merged_notes().count())
        && quoted(entry)
            .filter(|name| name.contains('/'))
            .all(|name| finding.components.iter().any(|key| key.to_string() == name))
}

/// Returns the number of merged findings that the message states.
pub(crate) fn group_size(entry: &Entry) -> usize {
    let message = entry.message.as_str();
    let count = match message.strip_suffix(" cases)") {
        Some(rest) => rest.rsplit('(').next(),
        None => message
            .trim_start_matches("nothing makes ")
            .split(' ')
            .next(),
    };
    count.and_then(|count| count.parse().ok()).unwrap_or(1)
}

/// Iterates over the names in an entry's message.
pub(crate) fn quoted(entry: &Entry) -> impl Iterator<Item = &str> {
    model::internal::message::quoted(&entry.message)
}
