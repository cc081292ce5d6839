//! Grafana operator.

use crate::entry::{Entry, Fact, Name, SECRET, SERVICE, SERVICE_ACCOUNT};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "grafana.integreatly.org",
    &["Grafana"],
    &[
        Fact::Creates(
            SERVICE,
            Name::Templates(&["{name}-service", "{name}-alerting"]),
        ),
        Fact::Creates(SECRET, Name::Templates(&["{name}-admin-credentials"])),
        Fact::Creates(SERVICE_ACCOUNT, Name::Templates(&["{name}-sa"])),
    ],
)];
