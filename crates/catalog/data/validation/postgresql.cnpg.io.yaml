# What CloudNativePG refuses. Paths are in github.com/cloudnative-pg/cloudnative-pg.
version: 1
kinds:
  # internal/webhook/v1/cluster_webhook.go, after the defaults of api/v1/cluster_defaults.go
  - group: postgresql.cnpg.io
    kind: Cluster
    unless: &disabled object.metadata.annotations['cnpg.io/validation'] == 'disabled'
    validation:
      controller: CloudNativePG
      effect: &denied CloudNativePG's webhook denies the request, so the object is not applied
      refuses:
        - name: cluster-name
          field: metadata.name
          when: size(self) > 50 || self.contains('.') || self < 'a'
          problem: is not a DNS label of at most 50 characters
          help: choose a name that starts with a letter, has no dots and is short enough
        - name: no-storage
          field: spec
          when: "!has(self.storage)"
          problem: has no `storage` ("Size not configured")
          help: set `storage.size`
        - name: no-size
          field: [spec.storage|walStorage, spec.tablespaces.storage]
          when: "!has(self.size) && !has(self.?pvcTemplate.?resources.?requests.storage)"
          problem: has no size ("Size not configured")
          help: set `size`, or `pvcTemplate.resources.requests.storage`
        - name: size-format
          field: [spec.storage|walStorage.size, spec.tablespaces.storage.size]
          when: "!isQuantity(string(self))"
          problem: is not a quantity
          help: write it as in `10Gi`
        - name: bootstrap-methods
          field: spec.bootstrap
          when: size(['initdb', 'recovery', 'pg_basebackup'].filter(it, it in self)) > 1
          problem: has several methods
          help: keep one of `initdb`, `recovery` and `pg_basebackup`
        - name: unknown-source
          field: [spec.bootstrap.recovery|pg_basebackup.source, spec.replica.source|self|primary]
          when: "!object.spec.?externalClusters.orValue([]).exists(it, it.name == self)"
          problem: names no item of `externalClusters`
          help: correct the name, or add that item
        - name: empty-source
          field: spec.externalClusters
          when: "!has(self.connectionParameters) && !has(self.barmanObjectStore) && !has(self.plugin)"
          problem: has no way to reach its data
          help: set `connectionParameters`, `plugin` or `barmanObjectStore`
        - name: duplicate-source
          field: spec.externalClusters.name
          each: duplicate
          problem: occurs twice
          help: rename or remove one of the items
        - name: duplicate-role
          field: spec.managed.roles.name
          each: duplicate
          problem: occurs twice
          help: rename or remove one of the items
        - name: duplicate-tablespace
          field: spec.tablespaces.name
          each: duplicate
          problem: occurs twice
          help: rename or remove one of the items
        - name: microservice-import
          field: spec.bootstrap.initdb.import
          when: self.type == 'microservice' && (has(self.roles) || size(self.databases) > 1 || self.databases[0].contains('*'))
          problem: imports more than the one database that `microservice` allows
          help: "list one database and no roles, or set `type: monolith`"
        - name: recovery-targets
          field: spec.bootstrap.recovery.recoveryTarget
          when: size(['targetImmediate', 'targetLSN', 'targetName', 'targetTime', 'targetXID'].filter(it, it in self)) > 1
          problem: has several targets
          help: keep one of them
        - name: image-tag
          field: spec.imageName
          when: "!self.split('@')[0].matches(':[0-9][^/]*$')"
          problem: has no tag that starts with PostgreSQL's version
          help: use a tag such as `17.5`, or name the image in an ImageCatalog
        - name: supervised-single
          field: spec.primaryUpdateStrategy
          when: self == 'supervised' && object.spec.?instances.orValue(1) == 1
          problem: is `supervised` with a single instance
          help: set it to `unsupervised`, or add an instance
        - name: max-sync-replicas
          field: spec.maxSyncReplicas
          when: self >= object.spec.?instances.orValue(1)
          problem: is not lower than `instances`
          help: lower it, or add instances
        - name: min-sync-replicas
          field: spec.minSyncReplicas
          when: self > object.spec.?maxSyncReplicas.orValue(0)
          problem: exceeds `maxSyncReplicas`, which is 0 by default
          help: lower it, or raise `maxSyncReplicas`
        - name: synchronous-number
          field: spec.postgresql.synchronous
          when: self.number >= object.spec.?instances.orValue(1) + size(self.?standbyNamesPre.orValue([])) + size(self.?standbyNamesPost.orValue([]))
          versions: ">=1.26"
          chartVersions: ">=0.24"
          problem: requires more standbys than the cluster has
          help: lower `number`, or add instances
        - name: synchronous-twice
          field: spec.postgresql.synchronous
          when: object.spec.minSyncReplicas > 0 || object.spec.maxSyncReplicas > 0
          problem: is set beside `minSyncReplicas` or `maxSyncReplicas`
          help: remove those older fields
        - name: request-over-limit
          field: spec.resources.requests.cpu|memory|ephemeral-storage
          when: >-
            [quantity(string(object.spec.resources.limits[key]))].exists(limit,
            limit != quantity('0') && quantity(string(self)).isGreaterThan(limit))
          problem: exceeds its limit
          help: lower the request, or raise the limit
        # pkg/postgres/configuration.go. These are fixed in all releases since 1.20. The defaults overwrite `archive_mode`.
        - name: fixed-parameter
          field: spec.postgresql.parameters.*
          when: >-
            key in ['allow_system_table_mods', 'archive_cleanup_command', 'archive_command', 'cluster_name', 'config_file', 'data_directory',
            'data_sync_retry', 'hba_file', 'hot_standby', 'ident_file', 'jit_provider', 'listen_addresses', 'log_file_mode', 'port',
            'primary_conninfo', 'primary_slot_name', 'recovery_min_apply_delay', 'restart_after_crash', 'restore_command',
            'shared_preload_libraries', 'ssl', 'ssl_ca_file', 'ssl_cert_file', 'ssl_key_file', 'ssl_prefer_server_ciphers',
            'synchronous_standby_names', 'unix_socket_directories']
            || key.startsWith('recovery_target') || key.startsWith('syslog_')
            || [{'log_destination': 'csvlog', 'log_directory': '/controller/log', 'log_filename': 'postgres', 'log_rotation_age': '0',
            'log_rotation_size': '0', 'log_truncate_on_rotation': 'false', 'logging_collector': 'on'}[key]].exists(fixed, fixed != string(self))
          problem: is managed by the operator ("Can't set fixed configuration parameter")
          help: remove it; libraries belong in the list `spec.postgresql.shared_preload_libraries`
        - name: parameter-unit
          field: spec.postgresql.parameters.shared_buffers|min_wal_size|max_wal_size
          when: "!string(self).matches('^[0-9]+$|[0-9kKMGT ]B$')"
          problem: has a unit that PostgreSQL does not have
          help: use `kB`, `MB`, `GB` or `TB`
        - name: shared-buffers
          field: spec.postgresql.parameters.shared_buffers
          when: >-
            string(self).matches('^[0-9]+ ?[MG]B$') && string(object.spec.resources.requests.memory) != '0'
            && quantity(self.replace(' ', '').replace('B', 'i')).isGreaterThan(quantity(string(object.spec.resources.requests.memory)))
            && !object.spec.resources.exists(part, object.spec.resources[part].exists(name, name.startsWith('hugepages-')))
          versions: ">=1.22"
          chartVersions: ">=0.20"
          problem: exceeds the memory request
          help: lower it, or raise `resources.requests.memory`
        - name: wal-size-order
          field: spec.postgresql.parameters
          when: >-
            [[string(self.?min_wal_size.orValue('80MB')), string(self.?max_wal_size.orValue('1GB'))]].exists(sizes,
            sizes.all(it, it.matches('^[1-9][0-9]*[MG]B$'))
            && !quantity(sizes[0].replace('B', 'i')).isLessThan(quantity(sizes[1].replace('B', 'i'))))
          problem: has a `min_wal_size` that is not below `max_wal_size`
          help: change one of them; the defaults are 80MB and 1GB
        - name: wal-over-volume
          field: spec.postgresql.parameters.min_wal_size|max_wal_size
          when: >-
            string(self).matches('^[0-9]+ ?[MG]B$') && isQuantity(object.spec.walStorage.size)
            && !quantity(self.replace(' ', '').replace('B', 'i')).isLessThan(quantity(object.spec.walStorage.size))
          problem: is not below the size of `walStorage`
          help: lower it, or enlarge the volume
        - name: wal-level
          field: spec.postgresql.parameters.wal_level
          when: >-
            !(self in ['logical', 'replica', 'minimal']) || self == 'minimal' && (object.spec.instances > 1
            || object.metadata.?annotations[?'cnpg.io/skipWalArchiving'].orValue('') != 'enabled')
          problem: is not a level that supports archiving and replicas
          help: use `replica` or `logical`
        - name: reserved-variable
          field: spec.env.name
          when: self.upperAscii().startsWith('PG') || self.upperAscii() in ['CLUSTER_NAME', 'NAMESPACE', 'POD_NAME']
          problem: is reserved for the operator
          help: remove the variable
        - name: reserved-role
          field: spec.managed.roles.name
          when: self in ['postgres', 'streaming_replica'] || self.startsWith('pg_') || self.startsWith('cnpg_')
          problem: is reserved for the operator or PostgreSQL
          help: choose another name; `superuserSecret` sets the password of `postgres`
        - name: role-password
          field: spec.managed.roles
          when: self.disablePassword && has(self.passwordSecret)
          problem: both sets and disables a password
          help: remove `disablePassword` or `passwordSecret`
        - name: primary-service
          field: spec.managed.services.disabledDefaultServices
          when: self == 'rw'
          problem: disables the Service of the primary
          help: remove `rw` from the list
        - name: reserved-service
          field: spec.managed.services.additional.serviceTemplate.metadata.name
          when: "['-any', '-r', '-ro', '-rw'].exists(suffix, self == object.metadata.name + suffix)"
          problem: is the name of a default Service
          help: choose another name
        - name: certificate-authority
          field: spec.certificates
          when: has(self.serverTLSSecret) && !has(self.serverCASecret) || has(self.replicationTLSSecret) && !has(self.clientCASecret)
          problem: has a certificate without its CA
          help: set `serverCASecret` for `serverTLSSecret`, and `clientCASecret` for `replicationTLSSecret`
        - name: alternative-names
          field: spec.certificates
          when: has(self.serverTLSSecret) && has(self.serverAltDNSNames)
          problem: has `serverAltDNSNames` for a certificate that the operator does not issue
          help: put the names into the certificate of `serverTLSSecret`
        - name: anti-affinity
          field: spec.affinity.podAntiAffinityType
          when: "!(self in ['preferred', 'required'])"
          problem: is not a known type
          help: use `preferred` or `required`
        - name: two-archivers
          field: spec.plugins
          when: self.isWALArchiver && self.?enabled.orValue(true) && has(object.spec.backup.barmanObjectStore)
          problem: archives the WAL, as does `backup.barmanObjectStore`
          help: remove `backup.barmanObjectStore` in the same commit
      # `immutable` and `growing` in ../cloudnative-pg.yaml have the fields that both revisions set.
      refusesUpdates:
        - name: wal-volume-removed
          field: spec
          when: has(oldObject.spec.walStorage) && !has(self.walStorage)
          problem: loses `walStorage`, which cannot be removed
          help: keep it, or restore a backup into a new Cluster
        - name: tablespace-removed
          field: spec
          when: oldObject.spec.tablespaces.exists(old, !self.?tablespaces.orValue([]).exists(it, it.name == old.name))
          problem: loses a tablespace, which cannot be removed
          help: keep the tablespace under its old name
        - name: claim-template-shrinks
          field: spec.storage|walStorage
          when: >-
            !(has(self.size) && has(oldObject.spec[key].size))
            && [[self, oldObject.spec[key]].map(it, quantity(string(has(it.size) ? it.size : it.pvcTemplate.resources.requests.storage)))]
            .exists(sizes, sizes[0].isLessThan(sizes[1]))
          problem: &shrinks gets smaller ("can't shrink existing storage")
          help: &keep keep the old size, or restore a backup into a new Cluster
        - name: tablespace-shrinks
          field: spec.tablespaces
          when: >-
            oldObject.spec.tablespaces.exists(old, old.name == self.name
            && [[self.storage, old.storage].map(it, quantity(string(has(it.size) ? it.size : it.pvcTemplate.resources.requests.storage)))]
            .exists(sizes, sizes[0].isLessThan(sizes[1])))
          problem: *shrinks
          help: *keep
        - name: default-user-changes
          field: spec
          when: "['postgresUID', 'postgresGID'].exists(id, (id in self) != (id in oldObject.spec) && self[?id].orValue(26) != oldObject.spec[?id].orValue(26))"
          problem: changes the immutable `postgresUID` or `postgresGID`, which are 26 by default
          help: keep the old value, or restore a backup into a new Cluster
        # A parameter that is added or removed may equal its default, so only edited ones count.
        - name: image-with-parameters-at-switchover
          field: spec.imageName
          when: >-
            object.spec.primaryUpdateMethod == 'switchover' && self != oldObject.spec.imageName
            && object.spec.postgresql.parameters.exists(name, value, value != oldObject.spec.postgresql.parameters[name])
          problem: &together changes together with `postgresql.parameters`
          help: &apart merge the two edits one after the other
        - name: image-with-parameters
          field: spec.imageName
          when: >-
            object.spec.?primaryUpdateMethod.orValue('') != 'switchover' && self != oldObject.spec.imageName
            && object.spec.postgresql.parameters.exists(name, value, value != oldObject.spec.postgresql.parameters[name])
          versions: <1.28
          chartVersions: <0.27
          problem: *together
          help: *apart

  # internal/webhook/v1/pooler_webhook.go
  - group: postgresql.cnpg.io
    kind: Pooler
    unless: *disabled
    validation:
      effect: *denied
      refuses:
        - name: pooler-name
          field: metadata.name
          when: self == object.spec.cluster.name
          problem: is the name of its Cluster
          help: add a suffix such as `-pooler`
        - name: auth-query
          field: spec.pgbouncer
          when: has(self.authQuery) != (has(self.?authQuerySecret.name) || has(self.?serverTLSSecret.name))
          problem: has only one of `authQuery` and the Secret for it
          help: set both `authQuery` and `authQuerySecret`, or neither
        # Releases keep adding to the allowed parameters, so these are the ones that the operator sets itself.
        - name: pooler-parameter
          field: spec.pgbouncer.parameters.admin_users|auth_file|auth_hba_file|auth_query|listen_addr|listen_port|pool_mode|unix_socket_dir
          problem: is managed by the operator ("Invalid or reserved parameter")
          help: remove it; `poolMode` and `authQuery` are fields of `pgbouncer`

  # internal/webhook/v1/scheduledbackup_webhook.go
  - group: postgresql.cnpg.io
    kind: ScheduledBackup
    validation:
      effect: *denied
      refuses:
        - name: online-backup
          field: spec.online|onlineConfiguration
          when: object.spec.?method.orValue('barmanObjectStore') == 'barmanObjectStore'
          problem: is only allowed for snapshots
          help: "remove it, or set `method: volumeSnapshot`"

  # The same webhook only warns of this.
  - group: postgresql.cnpg.io
    kind: ScheduledBackup
    validation:
      effect: the first field is the second, so `0 3 * * *` runs every hour, and not every night
      refuses:
        - name: five-field-schedule
          field: spec.schedule
          when: size(self.split(' ').filter(it, it != '')) == 5
          problem: has five fields instead of six
          help: put `0 ` in front of the schedule
