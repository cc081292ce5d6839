//! CloudNativePG.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "postgresql.cnpg.io",
    &["Cluster"],
    &[
        Fact::Creates(SECRET, Name::Suffix("-app")),
        Fact::Creates(SECRET, Name::Suffix("-superuser")),
        Fact::Creates(SECRET, Name::Suffix("-ca")),
        Fact::Creates(SECRET, Name::Suffix("-server")),
        Fact::Creates(SECRET, Name::Suffix("-replication")),
    ],
)];
