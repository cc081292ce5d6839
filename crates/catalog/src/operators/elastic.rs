//! Elastic Cloud on Kubernetes.

use crate::entry::{Entry, Fact, Name, SECRET, SERVICE};

pub(super) const ENTRIES: &[Entry] = &[
    Entry::Kinds(
        "elasticsearch.k8s.elastic.co",
        &["Elasticsearch"],
        &[
            Fact::Creates(SERVICE, Name::Templates(&["{name}-es-http"])),
            Fact::Creates(
                SECRET,
                Name::Templates(&["{name}-es-elastic-user", "{name}-es-http-certs-public"]),
            ),
            Fact::KeysOf("-es-elastic-user", &["elastic"]),
        ],
    ),
    Entry::Kinds(
        "kibana.k8s.elastic.co",
        &["Kibana"],
        &[Fact::Creates(SERVICE, Name::Templates(&["{name}-kb-http"]))],
    ),
];
