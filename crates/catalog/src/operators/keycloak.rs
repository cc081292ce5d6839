//! Keycloak operator.

use crate::entry::{Entry, Fact, Name, SECRET, SERVICE};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "k8s.keycloak.org",
    &["Keycloak"],
    &[
        Fact::Creates(
            SERVICE,
            Name::Templates(&["{name}-service", "{name}-discovery"]),
        ),
        Fact::Creates(SECRET, Name::Templates(&["{name}-initial-admin"])),
    ],
)];
