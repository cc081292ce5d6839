//! Object bucket provisioners, such as Rook.

use crate::entry::{CONFIG_MAP, Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "objectbucket.io",
    &["ObjectBucketClaim"],
    &[
        Fact::Creates(SECRET, Name::Own),
        Fact::Creates(CONFIG_MAP, Name::Own),
    ],
)];
