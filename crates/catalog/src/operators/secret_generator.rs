//! Mittwald kubernetes-secret-generator.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "secretgenerator.mittwald.de",
    &["StringSecret", "BasicAuth"],
    &[Fact::Creates(SECRET, Name::Own)],
)];
