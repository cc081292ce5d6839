# Database operators with few facts
version: 1
kinds:
  - {group: acid.zalan.do, kind: postgresql, data: true}
  - {group: apps.kubeblocks.io, kind: Cluster, data: true}
  - {group: cassandra.datastax.com, kind: CassandraDatacenter, data: true}
  - {group: clickhouse.altinity.com, kind: ClickHouseInstallation, data: true}
  - {group: couchbase.com, kind: [CouchbaseBucket, CouchbaseCluster], data: true}
  - {group: crdb.cockroachlabs.com, kind: CrdbCluster, data: true}
  - {group: databases.spotahome.com, kind: RedisFailover, data: true}
  - {group: jetstream.nats.io, kind: [KeyValue, ObjectStore, Stream], data: true}
  - {group: k8ssandra.io, kind: K8ssandraCluster, data: true}
  - {group: kubegres.reactive-tech.io, kind: Kubegres, data: true}
  - {group: moco.cybozu.com, kind: MySQLCluster, data: true}
  - {group: mongodb.com, kind: MongoDB, data: true}
  - {group: mongodbcommunity.mongodb.com, kind: MongoDBCommunity, data: true}
  - {group: mysql.oracle.com, kind: InnoDBCluster, data: true}
  - {group: opensearch.opster.io, kind: OpenSearchCluster, data: true}
  - {group: opensearch.org, kind: OpenSearchCluster, data: true}
  - {group: pgv2.percona.com, kind: PerconaPGCluster, data: true}
  - {group: pingcap.com, kind: TidbCluster, data: true}
  - {group: ps.percona.com, kind: PerconaServerMySQL, data: true}
  - {group: psmdb.percona.com, kind: PerconaServerMongoDB, data: true}
  - {group: pxc.percona.com, kind: PerconaXtraDBCluster, data: true}
  - {group: redis.redis.opstreelabs.in, kind: [Redis, RedisCluster, RedisReplication], data: true}
  - {group: scylla.scylladb.com, kind: ScyllaCluster, data: true}
  - {group: stackgres.io, kind: [SGCluster, SGShardedCluster], data: true}
installs:
  - {projects: postgres-operator, groups: acid.zalan.do}
