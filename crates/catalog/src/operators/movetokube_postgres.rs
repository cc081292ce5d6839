//! The external PostgreSQL operator of movetokube.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[
    // A flag of the operator selects one of the two names.
    Entry::Kinds(
        "db.movetokube.com",
        &["PostgresUser"],
        &[Fact::Creates(
            SECRET,
            Name::Templates(&["{spec.secretName}-{name}", "{spec.secretName}"]),
        )],
    ),
];
