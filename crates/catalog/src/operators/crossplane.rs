//! Crossplane, whose managed resources and claims can have any group and kind.

use crate::entry::{ANY, Entry, Fact, Name, SECRET};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    ANY,
    &[ANY],
    &[Fact::CreatesIn(
        SECRET,
        Name::Field("spec.writeConnectionSecretToRef.name"),
        "spec.writeConnectionSecretToRef.namespace",
    )],
)];
