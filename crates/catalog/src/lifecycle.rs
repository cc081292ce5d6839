//! The consequences of updating and deleting objects that their schemas do not express.

/// API groups with some of their kinds.
type Kinds = &'static [(&'static str, &'static [&'static str])];

const DATA: Kinds = &[
    (
        "",
        &[
            "Namespace",
            "PersistentVolume",
            "PersistentVolumeClaim",
            "Secret",
        ],
    ),
    ("apiextensions.k8s.io", &["CustomResourceDefinition"]),
    ("apps", &["StatefulSet"]),
    (
        "ceph.rook.io",
        &[
            "CephBlockPool",
            "CephCluster",
            "CephFilesystem",
            "CephObjectStore",
        ],
    ),
    ("kafka.strimzi.io", &["Kafka", "KafkaTopic"]),
    ("objectbucket.io", &["ObjectBucketClaim"]),
    ("postgresql.cnpg.io", &["Cluster"]),
    ("rabbitmq.com", &["RabbitmqCluster"]),
];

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
    ("elbv2.k8s.aws", &["TargetGroupBinding"]),
    ("fluxcd.controlplane.io", &["FluxInstance", "ResourceSet"]),
    ("helm.toolkit.fluxcd.io", &["HelmRelease"]),
    ("kafka.strimzi.io", &["KafkaTopic"]),
    ("karpenter.k8s.aws", &["EC2NodeClass"]),
    ("keda.sh", &["ScaledJob", "ScaledObject"]),
    ("kustomize.toolkit.fluxcd.io", &["Kustomization"]),
    ("objectbucket.io", &["ObjectBucketClaim"]),
    ("rabbitmq.com", &["RabbitmqCluster"]),
];

fn lists(table: Kinds, group: &str, kind: &str) -> bool {
    table
        .iter()
        .any(|(listed, kinds)| *listed == group && kinds.contains(&kind))
}

/// Whether deleting an object of this kind can destroy state that is not in Git.
pub fn holds_data(group: &str, kind: &str) -> bool {
    lists(DATA, group, kind)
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
