//! Doppler secrets operator.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "secrets.doppler.com",
    &["DopplerSecret"],
    &[Fact::CreatesIn(
        SECRET,
        Name::Field("spec.managedSecret.name"),
        "spec.managedSecret.namespace",
    )],
)];
