//! Mittwald kubernetes-replicator.

use crate::entry::Entry;

pub(super) const ENTRIES: &[Entry] = &[Entry::Copies(|annotations| {
    let namespaces = annotations.get("replicator.v1.mittwald.de/replicate-to")?;
    Some(namespaces.text()?.as_str())
})];
