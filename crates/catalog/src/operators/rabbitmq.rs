//! RabbitMQ Cluster Operator.

use crate::entry::{Entry, Fact, Name, SECRET, SERVICE};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "rabbitmq.com",
    &["RabbitmqCluster"],
    &[
        Fact::Creates(SECRET, Name::Suffix("-default-user")),
        Fact::Creates(SERVICE, Name::Own),
    ],
)];
