//! Sealed Secrets.

use crate::entry::{Entry, Fact, Name, SECRET};
use crate::fields::map_keys;
use crate::types::{Keys, Resource, ValueSource};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "bitnami.com",
    &["SealedSecret"],
    &[
        Fact::Creates(SECRET, Name::FieldOrOwn("spec.template.metadata.name")),
        Fact::Keys(keys),
        Fact::ValueSource(value_source),
    ],
)];

fn keys(object: Resource<'_>) -> Keys {
    let encrypted = map_keys(object.node, "spec.encryptedData");
    Keys::known(encrypted.chain(map_keys(object.node, "spec.template.data")))
}

/// Unlike the other facts, this ignores `spec.template`.
fn value_source(object: Resource<'_>) -> Option<ValueSource> {
    Some(ValueSource {
        kind: "Secret".into(),
        name: object.name.into(),
        keys: Some(map_keys(object.node, "spec.encryptedData").collect()),
    })
}
