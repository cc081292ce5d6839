//! Infisical secrets operator.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "secrets.infisical.com",
    &["InfisicalSecret"],
    &[Fact::CreatesIn(
        SECRET,
        Name::Field("spec.managedSecretReference.secretName"),
        "spec.managedSecretReference.secretNamespace",
    )],
)];
