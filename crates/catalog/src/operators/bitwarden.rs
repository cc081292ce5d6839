//! Bitwarden Secrets Manager operator.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "k8s.bitwarden.com",
    &["BitwardenSecret"],
    &[Fact::Creates(SECRET, Name::Field("spec.secretName"))],
)];
