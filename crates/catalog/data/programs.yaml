# Programs with stored data, and the version changes that they do not support.
version: 1
programs:
  # https://postgresql.org/docs/10/pgupgrade.html. The other images are PostgreSQL with extensions.
  # docker-library/postgres: the Dockerfiles, and `OLD_DATABASES` in docker-entrypoint.sh
  - name: PostgreSQL
    migratedBy: [pgautoupgrade, postgres-upgrade, pg_upgrade]
    images: [postgres, postgresql, postgis, pgvector/pgvector, pgvecto-rs, vchord-postgres, timescaledb, timescaledb-ha, pgautoupgrade]
    after: pg
    unsupported: [{from: "<9.6", to: "9.6"}]
    statedBy: [PG_MAJOR, PG_VERSION]
    directory:
      settings: [-D, PGDATA]
      default: /var/lib/postgresql/data
      searches: [/var/lib/postgresql, /var/lib/postgresql/data, /var/lib/postgresql/*/docker]
    series: major
    forward: 0
    backward: false
    effect: 'it refuses the existing data directory ("database files are incompatible with server")'
    help: migrate the data with `pg_upgrade`, or dump and restore it

  # https://cloudnative-pg.io/docs/1.30/postgres_upgrades, and `validateImageChange` in the operator's webhook
  - name: PostgreSQL
    resources: [{kind: postgresql.cnpg.io/Cluster, field: [spec.imageName, spec.imageCatalogRef.major]}]
    series: major
    backward: false
    effect: 'once the data has the later version, CloudNativePG rejects the change ("can''t downgrade from major")'

  # zalando/postgres-operator: pkg/cluster/majorversionupgrade.go
  - name: PostgreSQL
    resources: [{kind: acid.zalan.do/postgresql, field: [spec.postgresql.version]}]
    series: major
    backward: false
    effect: the operator does not convert the data to an earlier version

  # https://dev.mysql.com/doc/refman/26.10/en/upgrade-paths.html, and downgrading.html of 8.0
  # docker-library/mysql: the Dockerfile and docker-entrypoint.sh
  - name: MySQL
    images: [mysql, mysql/mysql-server, mysql/community-server, percona/percona-server, percona/percona-xtradb-cluster]
    resources:
      - {kind: mysql.oracle.com/InnoDBCluster, field: [spec.version]}
      - {kind: pxc.percona.com/PerconaXtraDBCluster, field: [spec.pxc.image]}
    series: minor
    stops: ["5.7", "8.0", "8.4", "9.7"]
    backward: false
    backwardInSeries: false
    supported: [{from: "*", to: "<8 || >=8.0.35", within: minor}]
    statedBy: MYSQL_VERSION
    directory: &mysql {settings: --datadir, default: /var/lib/mysql}
    help: upgrade to each LTS or bugfix series in turn

  # https://mariadb.com/kb/en/downgrading-between-major-versions-of-mariadb, where 10.2 and 10.3 are different major versions
  # MariaDB/server: InnoDB refuses the files of MySQL 8 ("MySQL-8.0 tablespace in").
  # MariaDB/mariadb-docker: the Dockerfile
  - name: MariaDB
    images: [mariadb, mariadb-galera]
    resources: [{kind: k8s.mariadb.com/MariaDB, field: [spec.image]}]
    series: minor
    backward: false
    supported: [{program: MySQL, from: "<8", to: "*"}]
    statedBy: MARIADB_VERSION
    directory: *mysql
    effect: the earlier version may be unable to read the system tables or the redo log

  # https://mongodb.com/docs/manual/release-notes/8.3-downgrade-to-8.0, and mongodb/mongo: src/mongo/util/version/releases.yml
  # docker-library/mongo: the Dockerfile and docker-entrypoint.sh
  - name: MongoDB
    images: [mongo, mongodb, mongodb-community-server, percona-server-mongodb]
    resources:
      - {kind: mongodbcommunity.mongodb.com/MongoDBCommunity, field: [spec.version]}
      - {kind: psmdb.percona.com/PerconaServerMongoDB, field: [spec.image]}
    series: minor
    stops: ["4.0", "4.2", "4.4", "5.0", "6.0", "7.0", "8.0", "9.0"]
    backward: false
    supported: [{from: "8.3 || 9.0", to: "8.0 || 8.3"}, {from: "8.3", to: "8.2"}]
    statedBy: MONGO_VERSION
    directory: {settings: --dbpath, default: /data/db}
    help: upgrade to each major release in turn, and raise `featureCompatibilityVersion` after each step

  # https://github.com/redis/redis/issues/14064. Some minor releases change the RDB format, and others keep it.
  # https://github.com/valkey-io/valkey/pull/665
  # redis/docker-library-redis: the Dockerfile of 7.4
  - name: Redis
    images: [redis, redis-cluster]
    series: minor
    backward: false
    supported: [{program: Valkey, from: "<9", to: ">=7.2"}]
    statedBy: REDIS_VERSION
    directory: &redis {settings: --dir, default: /data}
    effect: 'if the RDB format changed between these versions, it fails to load its data ("Can''t handle RDB format version")'

  # https://github.com/valkey-io/valkey/issues/2917. Version 9 changed the RDB format, and 8 kept that of 7.2.
  # valkey-io/valkey-doc: topics/migration.md
  # valkey-io/valkey-container: the Dockerfile
  - name: Valkey
    images: [valkey, valkey-cluster]
    series: major
    backward: false
    supported: [{from: "8", to: "7.2"}, {program: Redis, from: "<7.4", to: "*"}]
    statedBy: VALKEY_VERSION
    directory: *redis
    effect: 'if the RDB format changed between these versions, it fails to load its data ("Can''t handle RDB format version")'

  # elastic/elasticsearch: server/src/main/java/org/elasticsearch/env/NodeMetadata.java
  # elastic/cloud-on-k8s: pkg/controller/elasticsearch/version/supported_versions.go, and `noDowngrades`
  # https://github.com/elastic/docs-content/pull/2296, and issue 1685 there
  # https://github.com/elastic/elasticsearch-docker/issues/167 for `path.data` as a variable
  - name: Elasticsearch
    images: [elasticsearch]
    resources: [{kind: elasticsearch.k8s.elastic.co/Elasticsearch, field: [spec.version]}]
    series: minor
    stops: ["7.17", "8.19"]
    backward: false
    backwardInSeries: false
    supported: [{from: "8.18", to: "9.0"}]
    unsupported: [{from: "8.19", to: "9.0"}]
    directory: {settings: path.data, default: /usr/share/elasticsearch/data}
    help: upgrade to the last minor release of each major version first (8.18 leads to 9.0, and 8.19 to 9.1 or later)

  # opensearch-project/OpenSearch: server/src/main/java/org/opensearch/env/NodeMetadata.java
  # opensearch-project/documentation-website: assets/examples/docker-compose.yml. The image's entrypoint passes on dotted variables.
  - name: OpenSearch
    images: [opensearch]
    resources:
      - {kind: opensearch.opster.io/OpenSearchCluster, field: [spec.general.version]}
      - {kind: opensearch.org/OpenSearchCluster, field: [spec.general.version]}
    series: major
    forward: 1
    backward: false
    backwardInSeries: false
    supported: [{program: Elasticsearch, from: ">=6 <7.11", to: "1"}]
    directory: {settings: path.data, default: /usr/share/opensearch/data}
    effect: 'a node refuses its data ("cannot downgrade a node from version", or "cannot upgrade a node from version")'

  # rabbitmq/rabbitmq-website: docs/upgrade.md
  # docker-library/rabbitmq: the Dockerfile
  - name: RabbitMQ
    images: [rabbitmq]
    resources: [{kind: rabbitmq.com/RabbitmqCluster, field: [spec.image]}]
    series: minor
    stops: ["3.8", "3.9", "3.10", "3.11", "3.12", "3.13", "4.2"]
    backward: false
    statedBy: RABBITMQ_VERSION
    help: upgrade in steps, and enable all stable feature flags before each step

  # https://kafka.apache.org/43/getting-started/upgrade/. Strimzi finalizes an upgrade unless `metadataVersion` is set.
  - name: Kafka
    images: [apache/kafka, "bitnami*/kafka"]
    resources: [{kind: kafka.strimzi.io/Kafka, field: [spec.kafka.version]}]
    series: minor
    backward: false
    effect: once the metadata version is raised, a downgrade works only if the metadata format did not change

  # https://etcd.io/docs/v3.6/upgrades/upgrading-etcd
  # https://etcd.io/docs/v3.6/downgrades/downgrade_3_6: a downgrade must be enabled in the running cluster first.
  # The default directory is named after the member.
  - name: etcd
    images: [etcd]
    directory: {settings: [--data-dir, ETCD_DATA_DIR]}
    series: minor
    forward: 1
    backward: false
    help: upgrade to the latest patch of each minor version in turn

  # https://docs.datastax.com/en/luna-cassandra/guides/upgrade/planning.html
  # docker-library/cassandra: the Dockerfile
  - name: Cassandra
    images: [cassandra]
    resources:
      - {kind: cassandra.datastax.com/CassandraDatacenter, field: [spec.serverVersion]}
      - {kind: k8ssandra.io/K8ssandraCluster, field: [spec.cassandra.serverVersion]}
    series: major
    forward: 1
    statedBy: CASSANDRA_VERSION
    help: upgrade to the latest release of each major version in turn

  # https://cockroachlabs.com/docs/stable/upgrade-cockroach-version: since 24.1, every second release may be skipped.
  # A rollback is possible only until the upgrade is finalized.
  # https://cockroachlabs.com/docs/releases lists the Regular releases.
  - name: CockroachDB
    images: [cockroachdb/cockroach]
    resources: [{kind: crdb.cockroachlabs.com/CrdbCluster, field: [spec.cockroachDBVersion, spec.image.name]}]
    series: minor
    stops: ["22.1", "22.2", "23.1", "23.2", "24.1", "24.3", "25.2", "25.4", "26.2"]
    backward: false
    help: upgrade to each Regular release in turn, and finalize each step

  # influxdata/influxdata-docker: the Dockerfile and entrypoint.sh of version 2
  - name: InfluxDB
    images: [influxdb]
    series: major
    forward: 0
    backward: false
    supported: [{from: "1", to: "2", with: DOCKER_INFLUXDB_INIT_MODE=upgrade}]
    statedBy: INFLUXDB_VERSION
    help: migrate the data first (from 1 to 2, with `influxd upgrade` or the image's upgrade mode)

  # meilisearch/meilisearch: `check_version` in crates/meilisearch/src/lib.rs, which compares the patch version since 1.13.2.
  # In option.rs, the setting got its new name after 1.50.0.
  # The default directory is `DEFAULT_DB_PATH` there, below the Dockerfile's `WORKDIR`.
  - name: Meilisearch
    images: [getmeili/meilisearch]
    series: patch
    forward: 0
    backward: false
    supported:
      - {from: ">=1.12", to: "<1.51", with: [MEILI_EXPERIMENTAL_DUMPLESS_UPGRADE, --experimental-dumpless-upgrade]}
      - {from: ">=1.12", to: ">1.50.0", with: [MEILI_UPGRADE_DB, --upgrade-db]}
      - {from: "1.13.0", to: "1.13.1"}
      - {from: "<1.13", to: "<1.13", within: minor}
    directory: {settings: [--db-path, MEILI_DB_PATH], default: /meili_data/data.ms}
    help: import a dump, or upgrade in place with `MEILI_UPGRADE_DB` (`MEILI_EXPERIMENTAL_DUMPLESS_UPGRADE` up to 1.50)

  # https://qdrant.tech/documentation/upgrades/, and faq/qdrant-fundamentals/ for downgrades
  - name: Qdrant
    images: [qdrant/qdrant]
    series: minor
    forward: 1
    backward: false
    help: upgrade to the latest patch of each minor version in turn

  # https://neo4j.com/docs/upgrade-migration-guide/current/, with version-5/migration and version-2025-2026
  - name: Neo4j
    images: [neo4j]
    series: minor
    stops: ["4.4", "5.26"]
    backward: false
    unsupported: [{from: "4.4", to: "5"}]
    help: move to each LTS release in turn; from 4.4 to 5, migrate a dump or a backup

  # ceph/ceph: `can_upgrade_from` in src/common/ceph_releases.cc, and https://github.com/rook/rook/issues/13284
  - name: Ceph
    images: [ceph/ceph]
    resources: [{kind: ceph.rook.io/CephCluster, field: [spec.cephVersion.image]}]
    series: major
    forward: 2
    backward: false
    help: upgrade by at most two major releases at a time

  # https://github.com/rook/rook/issues/17987. A rollback is untested, but may work (issue 13284).
  - name: Rook
    images: [rook/ceph]
    anyContainer: true
    series: minor
    forward: 1
    backward: true
    help: upgrade to each minor version in turn, following its upgrade guide

  # longhorn/longhorn-manager: `checkLHUpgradePath` in upgrade/util/util.go
  - name: Longhorn
    images: ["*longhorn-manager"]
    anyContainer: true
    series: minor
    forward: 1
    backward: false
    backwardInSeries: false
    effect: since 1.5, Longhorn's version check refuses the change by default
    help: upgrade to each minor version in turn

  # nextcloud/docker: the Dockerfile and docker-entrypoint.sh
  - name: Nextcloud
    images: [nextcloud]
    series: major
    forward: 1
    backward: false
    backwardInSeries: false
    statedBy: NEXTCLOUD_VERSION
    effect: 'the official image exits with "Can''t start Nextcloud because ..."'
    help: upgrade to each major version in turn

  # goauthentik/authentik: `ensure_allowed_version` in lifecycle/migrate.py, and https://docs.goauthentik.io/installation/upgrade
  # Its data is in PostgreSQL, and its versions count months.
  - name: authentik
    images: [goauthentik/server, authentik/server]
    anyContainer: true
    series: minor
    stops: ["2023.10", "2024.2", "2024.4", "2024.6", "2024.8", "2024.10", "2024.12", "2025.2", "2025.4", "2025.6", "2025.8", "2025.10", "2025.12",
      "2026.2", "2026.5", "2026.8"]
    backward: false
    help: upgrade to the latest patch of each release in turn

  # cilium/cilium: the warning at the start of the upgrade guide
  - name: Cilium
    images: [cilium/cilium]
    anyContainer: true
    series: minor
    forward: 1
    backward: true
    maxBackward: 1
    help: upgrade to the latest patch of each minor version in turn

  # k3s-io/k3s-upgrade: scripts/upgrade.sh
  - name: k3s
    resources: [{kind: upgrade.cattle.io/Plan, field: [spec.version]}]
    variant: k3s
    series: minor
    backwardInSeries: false
    effect: 'the upgrade Job fails ("Current ... is higher than ..."), and a cordoned node stays cordoned'

  # https://kubernetes.io/releases/version-skew-policy. A Plan also upgrades Talos, which has the same rule.
  # The manual of k3s, under "Downgrade Prevention": Kubernetes does not support downgrades of the control plane.
  - name: node version
    resources:
      - {kind: upgrade.cattle.io/Plan, field: [spec.version]}
      - {kind: controlplane.cluster.x-k8s.io/KubeadmControlPlane, field: [spec.version]}
      - {kind: tuppr.home-operations.com/KubernetesUpgrade, field: [spec.kubernetes.version]}
    series: minor
    forward: 1
    backward: false
    help: upgrade to each minor version in turn
