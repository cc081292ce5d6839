//! Mittwald kubernetes-replicator.

use crate::entry::Entry;

pub(super) const ENTRIES: &[Entry] = &[
    Entry::AddsKeys("replicator.v1.mittwald.de/replicate-from"),
    // The label selector is assumed to match.
    Entry::Copies(|annotations| {
        annotations
            .get("replicator.v1.mittwald.de/replicate-to-matching")
            .map(|_| "")
    }),
    Entry::Copies(|annotations| {
        let namespaces = annotations.get("replicator.v1.mittwald.de/replicate-to")?;
        Some(namespaces.text()?.as_str())
    }),
];
