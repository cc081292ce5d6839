# CloudNativePG and its Barman Cloud plugin. Paths are in github.com/cloudnative-pg/cloudnative-pg.
version: 1
kinds:
  - {group: postgresql.cnpg.io, kind: "*", complete: true, deletesCreated: true, exclusive: Service}
  - group: postgresql.cnpg.io
    kind: Cluster
    data: true
    immutable: [spec.postgresGID, spec.postgresUID]
    growing: [spec.storage.size, spec.walStorage.size]
    pods: {labels: {cnpg.io/cluster: "{metadata.name}"}, ports: [5432], callsApiServer: true}
    # internal/controller/cluster_create.go, and api/v1/cluster_funcs.go
    creates:
      - kind: Secret
        name: "{metadata.name}-app"
        unless: object.spec.bootstrap.exists(method, object.spec.bootstrap[method].secret.name == object.metadata.name + '-app')
        fails:
          - when: object.spec.bootstrap.exists(method, object.spec.bootstrap[method].secret.name != '')
            because: its `bootstrap` names another Secret for the owner of the database
            help: read the Secret that `bootstrap` names, or remove `secret` there
          - when: object.spec.replica.enabled && !has(object.spec.bootstrap.initdb)
            because: a replica cluster has the users of its source
            help: copy the Secret of the source cluster
          - &unwatched {without: cloudnative-pg/namespace, because: CloudNativePG does not watch its namespace}
        keys: &credentials [dbname, fqdn-jdbc-uri, fqdn-uri, host, jdbc-uri, password, pgpass, port, uri, user, username]
      - kind: Secret
        name: "{metadata.name}-superuser"
        unless: object.spec.superuserSecret.name == object.metadata.name + '-superuser'
        fails:
          - when: object.spec.superuserSecret.name != ''
            because: its `superuserSecret` names another Secret
            help: read the Secret that `superuserSecret` names
          - when: object.spec.?enableSuperuserAccess.orValue(false) != true
            because: superuser access is off
            help: "set `enableSuperuserAccess: true` in the Cluster, or read its `-app` Secret"
          - *unwatched
        keys: *credentials
      - kind: Secret
        name: "{metadata.name}-ca"
        unless: has(object.spec.certificates.serverCASecret) && has(object.spec.certificates.clientCASecret)
        keys: [ca.crt, ca.key]
      - {kind: Secret, name: "{metadata.name}-server", unless: has(object.spec.certificates.serverTLSSecret)}
      - {kind: Secret, name: "{metadata.name}-replication", unless: has(object.spec.certificates.replicationTLSSecret)}
      - {kind: Service, name: "{metadata.name}-rw", fails: [*unwatched]}
      - kind: Service
        name: "{metadata.name}-ro"
        fails:
          - when: "'ro' in object.spec.managed.services.disabledDefaultServices"
            because: that Service is disabled
            help: remove `ro` from `disabledDefaultServices`, or use the `-rw` Service
      - kind: Service
        name: "{metadata.name}-r"
        fails:
          - when: "'r' in object.spec.managed.services.disabledDefaultServices"
            because: that Service is disabled
            help: remove `r` from `disabledDefaultServices`, or use the `-rw` Service
      - {kind: Service, field: spec.managed.services.additional.serviceTemplate.metadata.name}
      - {kind: ServiceAccount, unless: has(object.spec.serviceAccountName)}
    mayCreate:
      - {kind: PersistentVolumeClaim, name: "{metadata.name}-*"}
      - {kind: Service, name: "{metadata.name}-any"}
      - {kind: Secret, name: "{metadata.name}-pull"}
      - {kind: [ConfigMap, Secret], name: cnpg-default-monitoring}
      - {kind: rbac.authorization.k8s.io/Role}
    refers:
      - {kind: ServiceAccount, field: spec.serviceAccountName, effect: no instance is created}
      - {kind: [postgresql.cnpg.io/ImageCatalog, postgresql.cnpg.io/ClusterImageCatalog], field: spec.imageCatalogRef, effect: no instance is created,
         fails: [{when: "!target.spec.images.exists(image, image.major == self.major)", because: has no image for that major version}]}
      - {kind: storage.k8s.io/StorageClass, field: [spec.storage|walStorage.storageClass, spec.tablespaces.storage.storageClass], effect: its claims stay Pending}
      - {kind: Secret, field: spec.bootstrap.*.secret, keys: [username, password], effect: the owner of the database gets no password}
      - {kind: Secret, field: spec.superuserSecret, when: object.spec.enableSuperuserAccess, keys: [username, password], effect: the superuser gets no password}
      - kind: Secret
        field: spec.managed.roles
        name: "{self.passwordSecret.name}"
        unless: self.ensure == 'absent'
        keys: [username, password]
        effect: the role gets no password
      - {kind: Secret, field: spec.certificates.clientCASecret|replicationTLSSecret|serverCASecret|serverTLSSecret, effect: the cluster is not reconciled}
      - {kind: Secret, field: spec.postgresql.ldap.bindSearchAuth.bindPassword}
      - {kind: Secret, field: spec.projectedVolumeTemplate.sources.secret, effect: its pods cannot start}
      - {kind: ConfigMap, field: spec.projectedVolumeTemplate.sources.configMap, effect: its pods cannot start}
      - kind: Secret
        field:
          - spec.backup.barmanObjectStore.endpointCA
          - spec.backup.barmanObjectStore.s3Credentials.accessKeyId|region|secretAccessKey|sessionToken
          - spec.backup.barmanObjectStore.azureCredentials.connectionString|storageAccount|storageKey|storageSasToken
          - spec.backup.barmanObjectStore.googleCredentials.applicationCredentials
        effect: backups and WAL archiving fail
      - kind: barmancloud.cnpg.io/ObjectStore
        field: spec.plugins
        name: "{self.parameters.barmanObjectName}"
        unless: self.enabled == false
        effect: backups and WAL archiving fail
      - {kind: snapshot.storage.k8s.io/VolumeSnapshotClass, field: spec.backup.volumeSnapshot.className|walClassName, severity: warning, effect: snapshot backups fail}
      - {kind: ConfigMap, field: spec.monitoring.customQueriesConfigMap, unless: self.name == 'cnpg-default-monitoring', severity: warning, effect: the queries are not run}
      - {kind: Secret, field: spec.monitoring.customQueriesSecret, unless: self.name == 'cnpg-default-monitoring', severity: warning, effect: the queries are not run}
    # These are read only while the cluster is created, or while it is a replica.
    mentions:
      - {kind: ConfigMap, field: spec.bootstrap.initdb.*.configMapRefs}
      - {kind: postgresql.cnpg.io/Backup, field: spec.bootstrap.recovery.backup}
      - {kind: barmancloud.cnpg.io/ObjectStore, field: spec.externalClusters.plugin.parameters.barmanObjectName}
      - kind: Secret
        field:
          - spec.bootstrap.initdb.*.secretRefs
          - spec.externalClusters.password|sslCert|sslKey|sslRootCert
          - spec.externalClusters.barmanObjectStore.endpointCA
          - spec.externalClusters.barmanObjectStore.*.accessKeyId|applicationCredentials|connectionString|region|secretAccessKey|sessionToken|storageAccount|storageKey|storageSasToken
  - group: postgresql.cnpg.io
    kind: [Database, DatabaseRole, Pooler, Publication, ScheduledBackup, Subscription]
    refers:
      - {kind: postgresql.cnpg.io/Cluster, field: spec.cluster, unless: object.spec.suspend, effect: it is never reconciled}
  - {group: postgresql.cnpg.io, kind: Backup, mentions: [{kind: postgresql.cnpg.io/Cluster, field: spec.cluster}]}
  - group: postgresql.cnpg.io
    kind: Pooler
    pods: {labels: {cnpg.io/cluster: "{spec.cluster.name}", cnpg.io/poolerName: "{metadata.name}"}, ports: [5432], callsApiServer: true}
    creates:
      - {kind: Service}
    mayCreate:
      - {kind: [apps/Deployment, ServiceAccount]}
      - {kind: Secret, name: "{metadata.name}-pull"}
      # api/v1/pooler_funcs.go. The Cluster owns this certificate, and all its Poolers share it.
      - {kind: Secret, name: "{spec.cluster.name}-pooler", unless: has(object.spec.pgbouncer.authQuerySecret)}
    refers:
      - {kind: Secret, field: spec.pgbouncer.authQuerySecret|clientCASecret|clientTLSSecret|serverCASecret|serverTLSSecret, effect: PgBouncer is not deployed}
  - {group: postgresql.cnpg.io, kind: Cluster, when: object.spec.monitoring.enablePodMonitor, pods: {metrics: [9187]}}
  - {group: postgresql.cnpg.io, kind: Pooler, when: object.spec.monitoring.enablePodMonitor, pods: {metrics: [9127]}}
  - {group: postgresql.cnpg.io, kind: Database, data: true, finalizer: true}
  - group: postgresql.cnpg.io
    kind: DatabaseRole
    creates:
      - {kind: Secret, name: "{metadata.name}-client-cert", when: has(object.spec.clientCertificate), unless: object.spec.clientCertificate.enabled == false}
    refers:
      - {kind: Secret, field: spec.passwordSecret, keys: [username, password], effect: the role gets no password}
  - group: barmancloud.cnpg.io
    kind: ObjectStore
    complete: true
    refers:
      - kind: Secret
        field:
          - spec.configuration.endpointCA
          - spec.configuration.s3Credentials.accessKeyId|region|secretAccessKey|sessionToken
          - spec.configuration.azureCredentials.connectionString|storageAccount|storageKey|storageSasToken
          - spec.configuration.googleCredentials.applicationCredentials
        effect: backups and WAL archiving fail
installs:
  - {projects: cloudnative-pg, groups: cnpg.io}
  - {projects: barman-cloud, groups: barmancloud.cnpg.io}
controllers:
  - name: CloudNativePG
    images: cloudnative-pg/cloudnative-pg
    configMap: cnpg-controller-manager-config
    charts: cloudnative-pg
    unknown: has(self.config.WATCH_NAMESPACE)
    features:
      # internal/configuration/configuration.go
      - name: cloudnative-pg/namespace
        namespaces: self.env.WATCH_NAMESPACE.split(',')
        help: add the namespace to the operator's `WATCH_NAMESPACE`, or unset that variable
