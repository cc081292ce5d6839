//! EMQX operator.

use crate::entry::{Entry, Fact, Name, SECRET, SERVICE};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "apps.emqx.io",
    &["EMQX"],
    &[
        Fact::Creates(
            SERVICE,
            Name::Templates(&["{name}-dashboard", "{name}-listeners", "{name}-headless"]),
        ),
        Fact::Creates(SECRET, Name::Templates(&["{name}-bootstrap-api-key"])),
    ],
)];
