//! CloudNativePG.

use crate::entry::{Entry, Fact, Name, SECRET, SERVICE, SERVICE_ACCOUNT};

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds(
        "postgresql.cnpg.io",
        &["Cluster"],
        &[
            Fact::Creates(
                SECRET,
                Name::Templates(&[
                    "{name}-app",
                    "{name}-superuser",
                    "{name}-ca",
                    "{name}-server",
                    "{name}-replication",
                ]),
            ),
            Fact::Creates(
                SERVICE,
                Name::Templates(&["{name}-rw", "{name}-ro", "{name}-r"]),
            ),
            Fact::Creates(
                SERVICE,
                Name::Each(
                    "spec.managed.services.additional",
                    "serviceTemplate.metadata.name",
                ),
            ),
            Fact::Creates(SERVICE_ACCOUNT, Name::Own),
            Fact::KeysOf("-app", CREDENTIALS),
            Fact::KeysOf("-superuser", CREDENTIALS),
            Fact::KeysOf("-ca", &["ca.crt", "ca.key"]),
        ],
    ),
    Entry::Kinds(
        "postgresql.cnpg.io",
        &["Pooler"],
        &[Fact::Creates(SERVICE, Name::Own)],
    ),
];

const CREDENTIALS: &[&str] = &[
    "dbname",
    "fqdn-jdbc-uri",
    "fqdn-uri",
    "host",
    "jdbc-uri",
    "password",
    "pgpass",
    "port",
    "uri",
    "user",
    "username",
];
