//! Strimzi, the Kafka operator.

use crate::entry::{Entry, Fact, Name, SECRET, SERVICE};

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds(
        "kafka.strimzi.io",
        &["KafkaUser"],
        &[Fact::Creates(SECRET, Name::Own)],
    ),
    Entry::Kinds(
        "kafka.strimzi.io",
        &["Kafka"],
        &[
            Fact::Creates(SECRET, Name::Suffix("-cluster-ca-cert")),
            Fact::Creates(SECRET, Name::Suffix("-clients-ca-cert")),
            Fact::Creates(
                SERVICE,
                Name::Templates(&["{name}-kafka-bootstrap", "{name}-kafka-brokers"]),
            ),
        ],
    ),
];
