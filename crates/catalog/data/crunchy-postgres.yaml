# Crunchy Postgres for Kubernetes
version: 1
kinds:
  - {group: postgres-operator.crunchydata.com, kind: "*", deletesCreated: true}
  - group: postgres-operator.crunchydata.com
    kind: PostgresCluster
    data: true
    finalizer: true
    creates:
      - {kind: Secret, field: spec.users, name: "{metadata.name}-pguser-{self.name}"}
      - {kind: Secret, name: "{metadata.name}-pguser-{metadata.name}", unless: size(object.spec.users) > 0}
      - {kind: Secret, name: ["{metadata.name}-cluster-cert", pgo-root-cacert]}
      - {kind: Service, name: ["{metadata.name}-primary", "{metadata.name}-replicas", "{metadata.name}-ha", "{metadata.name}-pgbouncer"]}
    refers:
      - kind: Secret
        field: [spec.**.customTLSSecret|customReplicationTLSSecret, spec.**.configuration|files.secret]
        effect: its pods cannot start
      - {kind: ConfigMap, field: spec.**.configuration|files.configMap, effect: its pods cannot start}
      - {kind: ConfigMap, field: spec.databaseInitSQL, effect: the SQL is not run}
      - {kind: storage.k8s.io/StorageClass, field: spec.**.storageClassName, effect: its claims stay Pending}
      - {kind: snapshot.storage.k8s.io/VolumeSnapshotClass, field: spec.backups.snapshots.volumeSnapshotClassName, effect: no snapshot is taken}
  - group: postgres-operator.crunchydata.com
    kind: PGAdmin
    creates:
      - {kind: Service, field: spec.serviceName}
    refers:
      - {kind: Secret, field: [spec.users.passwordRef, spec.config.configDatabaseURI|ldapBindPassword, spec.config.files|oauthConfigurations.secret]}
    mentions:
      - {kind: postgres-operator.crunchydata.com/PostgresCluster, field: spec.serverGroups.postgresClusterName}
  - group: postgres-operator.crunchydata.com
    kind: PGUpgrade
    mentions:
      - {kind: postgres-operator.crunchydata.com/PostgresCluster, field: spec.postgresClusterName}
installs:
  - {projects: [pgo, crunchy], groups: crunchydata.com}
