//! Flagger.

use crate::entry::{Entry, Fact, SERVICE};
use crate::fields::named;
use crate::types::{Created, Resource};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "flagger.app",
    &["Canary"],
    &[Fact::CreatesWith(services)],
)];

fn services(canary: Resource<'_>) -> Vec<Created> {
    let apex = named(canary.node, "spec.service.name")
        .or_else(|| named(canary.node, "spec.targetRef.name"));
    let Some((name, span)) = apex else {
        return Vec::new();
    };
    ["", "-primary", "-canary"]
        .map(|suffix| Created::beside(canary, SERVICE, (name.clone() + suffix, span)))
        .into()
}
