//! Dragonfly operator.

use crate::entry::{Entry, Fact, Name, SERVICE};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "dragonflydb.io",
    &["Dragonfly"],
    &[Fact::Creates(
        SERVICE,
        Name::FieldOrOwn("spec.serviceSpec.name"),
    )],
)];
