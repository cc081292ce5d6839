//! Prometheus operator.

use crate::entry::{Entry, Fact, Name, SERVICE};

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds(
        "monitoring.coreos.com",
        &["Prometheus"],
        &[Fact::Creates(
            SERVICE,
            Name::Templates(&["prometheus-operated"]),
        )],
    ),
    Entry::Kinds(
        "monitoring.coreos.com",
        &["PrometheusAgent"],
        &[Fact::Creates(
            SERVICE,
            Name::Templates(&["prometheus-agent-operated"]),
        )],
    ),
    Entry::Kinds(
        "monitoring.coreos.com",
        &["Alertmanager"],
        &[Fact::Creates(
            SERVICE,
            Name::Templates(&["alertmanager-operated"]),
        )],
    ),
    Entry::Kinds(
        "monitoring.coreos.com",
        &["ThanosRuler"],
        &[Fact::Creates(
            SERVICE,
            Name::Templates(&["thanos-ruler-operated"]),
        )],
    ),
];
