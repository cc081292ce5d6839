//! sops-secrets-operator.

use crate::entry::{Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "isindir.github.com",
    &["SopsSecret"],
    &[Fact::Creates(
        SECRET,
        Name::Each("spec.secretTemplates", "name"),
    )],
)];
