//! Vault Secrets Operator.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "secrets.hashicorp.com",
    &["VaultStaticSecret", "VaultDynamicSecret", "VaultPKISecret"],
    &[Fact::Creates(SECRET, Name::Field("spec.destination.name"))],
)];
