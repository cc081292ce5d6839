//! Crunchy Postgres for Kubernetes.

use crate::entry::{Entry, Fact, Name, SECRET, SERVICE};
use crate::fields::{list, named};
use crate::types::{Created, Resource};

pub(super) const ENTRIES: &[Entry] = &[Entry::Kinds(
    "postgres-operator.crunchydata.com",
    &["PostgresCluster"],
    &[
        Fact::CreatesWith(user_secrets),
        Fact::Creates(
            SECRET,
            Name::Templates(&["{name}-cluster-cert", "pgo-root-cacert"]),
        ),
        Fact::Creates(
            SERVICE,
            Name::Templates(&[
                "{name}-primary",
                "{name}-replicas",
                "{name}-ha",
                "{name}-pgbouncer",
            ]),
        ),
    ],
)];

/// Returns one Secret per user. The default user is named after the cluster.
fn user_secrets(cluster: Resource<'_>) -> Vec<Created> {
    let mut users: Vec<_> = list(cluster.node, "spec.users")
        .iter()
        .filter_map(|user| named(user, "name"))
        .collect();
    if users.is_empty() {
        users.push((cluster.name.into(), cluster.node.span));
    }
    users
        .into_iter()
        .map(|(user, span)| {
            let name = ecow::eco_format!("{}-pguser-{user}", cluster.name);
            Created::beside(cluster, SECRET, (name, span))
        })
        .collect()
}
