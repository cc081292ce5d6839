//! VictoriaMetrics operator.

use crate::entry::{Entry, Fact, Name, SERVICE};

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds(
        "operator.victoriametrics.com",
        &["VMAgent"],
        &[Fact::Creates(SERVICE, Name::Templates(&["vmagent-{name}"]))],
    ),
    Entry::Kinds(
        "operator.victoriametrics.com",
        &["VMAlert"],
        &[Fact::Creates(SERVICE, Name::Templates(&["vmalert-{name}"]))],
    ),
    Entry::Kinds(
        "operator.victoriametrics.com",
        &["VMAlertmanager"],
        &[Fact::Creates(
            SERVICE,
            Name::Templates(&["vmalertmanager-{name}"]),
        )],
    ),
    Entry::Kinds(
        "operator.victoriametrics.com",
        &["VMAuth"],
        &[Fact::Creates(SERVICE, Name::Templates(&["vmauth-{name}"]))],
    ),
    Entry::Kinds(
        "operator.victoriametrics.com",
        &["VMSingle"],
        &[Fact::Creates(
            SERVICE,
            Name::Templates(&["vmsingle-{name}"]),
        )],
    ),
    Entry::Kinds(
        "operator.victoriametrics.com",
        &["VLSingle"],
        &[Fact::Creates(
            SERVICE,
            Name::Templates(&["vlsingle-{name}"]),
        )],
    ),
    Entry::Kinds(
        "operator.victoriametrics.com",
        &["VMCluster"],
        &[Fact::Creates(
            SERVICE,
            Name::Templates(&["vminsert-{name}", "vmselect-{name}", "vmstorage-{name}"]),
        )],
    ),
];
