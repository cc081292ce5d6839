//! Sealed Secrets.

use crate::entry::{Entry, Fact, Name, SECRET};
use crate::fields::map_keys;
use crate::types::{Keys, Resource, ValueSource};

pub(super) const ENTRIES: &[Entry] = &[
    Entry::AddsKeys("sealedsecrets.bitnami.com/patch"),
    Entry::Kinds(
        "bitnami.com",
        &["SealedSecret"],
        &[
            // The controller overwrites the name in `spec.template.metadata`.
            Fact::Creates(SECRET, Name::Own),
            Fact::Keys(keys),
            Fact::ValueSource(value_source),
        ],
    ),
];

fn keys(object: Resource<'_>) -> Keys {
    let encrypted = map_keys(object.node, "spec.encryptedData");
    Keys::known(encrypted.chain(map_keys(object.node, "spec.template.data")))
}

fn value_source(object: Resource<'_>) -> Option<ValueSource> {
    Some(ValueSource {
        kind: "Secret".into(),
        name: object.name.into(),
        keys: keys(object).into_known(),
    })
}
