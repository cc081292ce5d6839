//! Decides whether deleting an object can lose data.

use yaml::Node;

use crate::lifecycle::{Kinds, lists};
use crate::{Resource, creates};

/// The state that an object can have beyond its manifest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Persistence {
    /// It stores data, or contains objects that do.
    Data,
    /// It is a Secret, whose values may have been generated or added in the cluster.
    Secret,
    /// It is a custom resource without any sign of storage.
    Unknown,
    /// Applying its manifest again restores it.
    Stateless,
}

pub(crate) const DATA: Kinds = &[
    (
        "",
        &["Namespace", "PersistentVolume", "PersistentVolumeClaim"],
    ),
    ("acid.zalan.do", &["postgresql"]),
    ("apiextensions.k8s.io", &["CustomResourceDefinition"]),
    ("apps", &["StatefulSet"]),
    ("apps.kubeblocks.io", &["Cluster"]),
    ("cassandra.datastax.com", &["CassandraDatacenter"]),
    ("cdi.kubevirt.io", &["DataVolume"]),
    (
        "ceph.rook.io",
        &[
            "CephBlockPool",
            "CephCluster",
            "CephFilesystem",
            "CephObjectStore",
        ],
    ),
    ("clickhouse.altinity.com", &["ClickHouseInstallation"]),
    ("cluster.x-k8s.io", &["Cluster"]),
    ("couchbase.com", &["CouchbaseBucket", "CouchbaseCluster"]),
    ("crdb.cockroachlabs.com", &["CrdbCluster"]),
    ("databases.spotahome.com", &["RedisFailover"]),
    ("db.movetokube.com", &["Postgres"]),
    ("dragonflydb.io", &["Dragonfly"]),
    ("elasticsearch.k8s.elastic.co", &["Elasticsearch"]),
    ("jetstream.nats.io", &["KeyValue", "ObjectStore", "Stream"]),
    ("k8s.mariadb.com", &["Database", "MariaDB"]),
    ("k8ssandra.io", &["K8ssandraCluster"]),
    (
        "kafka.strimzi.io",
        &["Kafka", "KafkaNodePool", "KafkaTopic"],
    ),
    ("kubegres.reactive-tech.io", &["Kubegres"]),
    ("longhorn.io", &["Volume"]),
    ("mariadb.mmontes.io", &["Database", "MariaDB"]),
    ("minio.min.io", &["Tenant"]),
    ("moco.cybozu.com", &["MySQLCluster"]),
    ("mongodb.com", &["MongoDB"]),
    ("mongodbcommunity.mongodb.com", &["MongoDBCommunity"]),
    ("mysql.oracle.com", &["InnoDBCluster"]),
    ("objectbucket.io", &["ObjectBucketClaim"]),
    ("opensearch.opster.io", &["OpenSearchCluster"]),
    ("opensearch.org", &["OpenSearchCluster"]),
    (
        "operator.victoriametrics.com",
        &["VLCluster", "VLSingle", "VLogs", "VMCluster", "VMSingle"],
    ),
    ("pgv2.percona.com", &["PerconaPGCluster"]),
    ("pingcap.com", &["TidbCluster"]),
    ("postgres-operator.crunchydata.com", &["PostgresCluster"]),
    ("postgresql.cnpg.io", &["Cluster", "Database"]),
    ("ps.percona.com", &["PerconaServerMySQL"]),
    ("psmdb.percona.com", &["PerconaServerMongoDB"]),
    ("pxc.percona.com", &["PerconaXtraDBCluster"]),
    ("rabbitmq.com", &["Queue", "RabbitmqCluster", "Vhost"]),
    (
        "rds.aws.upbound.io",
        &["Cluster", "ClusterInstance", "Instance"],
    ),
    ("rds.services.k8s.aws", &["DBCluster", "DBInstance"]),
    (
        "redis.redis.opstreelabs.in",
        &["Redis", "RedisCluster", "RedisReplication"],
    ),
    ("s3.aws.upbound.io", &["Bucket"]),
    ("s3.services.k8s.aws", &["Bucket"]),
    ("scylla.scylladb.com", &["ScyllaCluster"]),
    (
        "snapshot.storage.k8s.io",
        &["VolumeSnapshot", "VolumeSnapshotContent"],
    ),
    ("sql.cnrm.cloud.google.com", &["SQLDatabase", "SQLInstance"]),
    ("stackgres.io", &["SGCluster", "SGShardedCluster"]),
    ("storage.cnrm.cloud.google.com", &["StorageBucket"]),
    ("zfs.openebs.io", &["ZFSVolume"]),
];

/// Custom resources that only configure a controller.
const STATELESS: Kinds = &[
    (
        "cilium.io",
        &["CiliumClusterwideNetworkPolicy", "CiliumNetworkPolicy"],
    ),
    (
        "gateway.networking.k8s.io",
        &["GRPCRoute", "HTTPRoute", "TCPRoute", "TLSRoute", "UDPRoute"],
    ),
    (
        "monitoring.coreos.com",
        &[
            "PodMonitor",
            "Probe",
            "PrometheusRule",
            "ScrapeConfig",
            "ServiceMonitor",
        ],
    ),
];

/// Kinds that mention the storage of other objects: templates, policies and backup jobs.
const INDIRECT: Kinds = &[
    (
        "apiextensions.crossplane.io",
        &["CompositeResourceDefinition", "Composition"],
    ),
    ("fluxcd.controlplane.io", &["FluxInstance", "ResourceSet"]),
    ("helm.toolkit.fluxcd.io", &["HelmRelease"]),
    ("kustomize.toolkit.fluxcd.io", &["Kustomization"]),
    ("kyverno.io", &["ClusterPolicy", "Policy"]),
    ("volsync.backube", &["ReplicationSource"]),
];

/// The groups whose controllers delete the objects that they create for a resource together with it.
const OWNING_GROUPS: &[&str] = &[
    "bitnami.com",
    "ceph.rook.io",
    "dragonflydb.io",
    "elasticsearch.k8s.elastic.co",
    "isindir.github.com",
    "kafka.strimzi.io",
    "objectbucket.io",
    "onepassword.com",
    "postgres-operator.crunchydata.com",
    "postgresql.cnpg.io",
    "rabbitmq.com",
    "source.extensions.fluxcd.io",
];

/// Classifies an object. `is_builtin` tells whether Kubernetes itself serves its group.
pub fn persistence(object: Resource<'_>, is_builtin: bool) -> Persistence {
    let is_in = |table| lists(table, object.group, object.kind);
    if is_in(DATA) {
        Persistence::Data
    } else if (object.group, object.kind) == ("", "Secret") {
        Persistence::Secret
    } else if is_builtin || is_in(STATELESS) {
        Persistence::Stateless
    } else if creates_namespace(object)
        || !is_in(INDIRECT) && object.node.get("spec").is_some_and(requests_storage)
    {
        Persistence::Data
    } else {
        Persistence::Unknown
    }
}

/// Whether the controller of an object deletes the results of [`creates`] together with it.
pub fn deletes_created(object: Resource<'_>) -> bool {
    OWNING_GROUPS.contains(&object.group) || crate::owns_secret(object) || creates_namespace(object)
}

fn creates_namespace(object: Resource<'_>) -> bool {
    let created = creates(object);
    created.iter().any(|one| one.kind.kind == "Namespace")
}

/// Whether any field describes a volume to provision, by the names that operators commonly use.
pub fn requests_storage(spec: &Node) -> bool {
    let mut pending = vec![spec];
    while let Some(node) = pending.pop() {
        pending.extend(node.items());
        for entry in node.entries() {
            let key = entry.key.as_str().unwrap_or_default();
            let key = key.to_ascii_lowercase().replace(['_', '-'], "");
            let value = &entry.value;
            let is_disabled = value.get("enabled").and_then(Node::as_bool) == Some(false);
            if value.is_null() || is_disabled || matches!(&*key, "emptydir" | "ephemeral") {
                continue;
            }
            if is_storage_request(&key, value) {
                return true;
            }
            pending.push(value);
        }
    }
    false
}

fn is_storage_request(key: &str, value: &Node) -> bool {
    let ends_with = |suffixes: &[&str]| suffixes.iter().any(|suffix| key.ends_with(suffix));
    if key.contains("ephemeral") {
        false
    } else if ends_with(&["claimtemplate", "claimtemplates", "claimspec"]) {
        (key.contains("volume") || key.contains("storage"))
            && (!value.entries().is_empty() || !value.items().is_empty())
    } else if ends_with(&["storageclass", "storageclassname"]) {
        value.text().is_some()
    } else if ends_with(&[
        "storagesize",
        "storagegb",
        "volumesize",
        "disksize",
        "sizegb",
    ]) {
        is_size(value)
    } else if ends_with(&["storage", "persistence", "volume", "volumeclaim", "pvc"]) {
        has_size(value)
            || is_size(value)
            || key == "persistence" && value.get("enabled").and_then(Node::as_bool) == Some(true)
    } else {
        key == "volumes" && value.items().iter().any(has_size)
    }
}

fn has_size(volume: &Node) -> bool {
    let mut sizes = ["size", "capacity", "request"].iter();
    sizes.any(|key| volume.get(key).is_some_and(is_size))
}

/// Whether a value is a number or a quantity, or may become one.
fn is_size(value: &Node) -> bool {
    let is_quantity = |text: &str| text.starts_with(|c: char| c.is_ascii_digit() || c == '$');
    value.unknown || value.text().is_some_and(|text| is_quantity(text))
}
