//! Tofu Controller.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "infra.contrib.fluxcd.io",
    &["Terraform"],
    &[Fact::Creates(
        SECRET,
        Name::Field("spec.writeOutputsToSecret.name"),
    )],
)];
