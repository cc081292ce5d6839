//! Secrets Store CSI Driver.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "secrets-store.csi.x-k8s.io",
    &["SecretProviderClass"],
    &[Fact::Creates(
        SECRET,
        Name::Each("spec.secretObjects", "secretName"),
    )],
)];
