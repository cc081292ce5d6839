//! Config Syncer, formerly kubed. Its label selector is assumed to match.

use crate::entry::Entry;

pub(super) const ENTRIES: &[Entry] = &[Entry::Copies(|annotations| {
    annotations.get("kubed.appscode.com/sync").map(|_| "")
})];
