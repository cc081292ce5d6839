//! The consequences of updating and deleting objects that their schemas do not express.

#[allow(deprecated)]
pub use crate::compat::holds_data;

/// API groups with some of their kinds.
pub(crate) type Kinds = &'static [(&'static str, &'static [&'static str])];

const FINALIZED: Kinds = &[
    (
        "ceph.rook.io",
        &[
            "CephBlockPool",
            "CephCluster",
            "CephFilesystem",
            "CephObjectStore",
        ],
    ),
    ("cluster.x-k8s.io", &["Cluster"]),
    ("elbv2.k8s.aws", &["TargetGroupBinding"]),
    ("fluxcd.controlplane.io", &["FluxInstance", "ResourceSet"]),
    ("helm.toolkit.fluxcd.io", &["HelmRelease"]),
    ("infra.contrib.fluxcd.io", &["Terraform"]),
    ("k8s.mariadb.com", &["Database", "Grant", "User"]),
    ("kafka.strimzi.io", &["KafkaTopic"]),
    ("karpenter.k8s.aws", &["EC2NodeClass"]),
    ("keda.sh", &["ScaledJob", "ScaledObject"]),
    ("kustomize.toolkit.fluxcd.io", &["Kustomization"]),
    ("objectbucket.io", &["ObjectBucketClaim"]),
    ("postgres-operator.crunchydata.com", &["PostgresCluster"]),
    ("postgresql.cnpg.io", &["Database"]),
    (
        "rabbitmq.com",
        &["Exchange", "Queue", "RabbitmqCluster", "User", "Vhost"],
    ),
];

pub(crate) fn lists(table: Kinds, group: &str, kind: &str) -> bool {
    table
        .iter()
        .any(|(listed, kinds)| *listed == group && kinds.contains(&kind))
}

/// Whether the controller of this kind is known to add a finalizer.
pub fn has_finalizer(group: &str, kind: &str) -> bool {
    lists(FINALIZED, group, kind)
}

/// Returns the dotted paths of the fields that an operator's webhook does not allow to change.
pub fn immutable_fields(group: &str, kind: &str) -> &'static [&'static str] {
    match (group, kind) {
        ("elbv2.k8s.aws", "TargetGroupBinding") => &["spec.targetGroupARN", "spec.targetType"],
        ("opentelemetry.io", "OpenTelemetryCollector") => &["spec.mode"],
        ("postgresql.cnpg.io", "Cluster") => &["spec.postgresGID", "spec.postgresUID"],
        ("rabbitmq.com", "Exchange" | "Queue") => &["spec.name", "spec.type", "spec.vhost"],
        _ => &[],
    }
}

/// Returns the dotted paths of the quantities that an operator does not allow to decrease.
pub fn growing_fields(group: &str, kind: &str) -> &'static [&'static str] {
    match (group, kind) {
        ("postgresql.cnpg.io", "Cluster") => &["spec.storage.size", "spec.walStorage.size"],
        ("rabbitmq.com", "RabbitmqCluster") => &["spec.persistence.storage"],
        _ => &[],
    }
}
