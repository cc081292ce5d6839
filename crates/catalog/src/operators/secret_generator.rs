//! Mittwald kubernetes-secret-generator.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[
    Entry::AddsKeys("secret-generator.v1.mittwald.de/"),
    Entry::Kinds(
        "secretgenerator.mittwald.de",
        &["StringSecret", "BasicAuth", "SSHKeyPair"],
        &[Fact::Creates(SECRET, Name::Own)],
    ),
];
