# Each example is a `spec`. `KIND` and `NAME` replace the defaults, and `OLD` is the `spec` before an update.
cluster-name:
  refused:
    - {NAME: db.v16}
    - {NAME: 2fa}
    - {NAME: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}
  accepted: [{NAME: db-16}]
no-storage:
  refused: [{instances: 1}]
  accepted: [{storage: {size: 1Gi}}]
no-size:
  refused:
    - {walStorage: {storageClass: fast}}
    - {storage: {size: ""}}
    - {tablespaces: [{name: a, storage: {pvcTemplate: {}}}]}
  accepted:
    - {walStorage: {size: 1Gi}}
    - {walStorage: null}
    - {storage: {pvcTemplate: {resources: {requests: {storage: 1Gi}}}}}
size-format:
  refused: [{storage: {size: 10GB}}]
  accepted: [{storage: {size: 10G}}]
bootstrap-methods:
  refused: [{bootstrap: {initdb: {}, recovery: {}}}]
  accepted: [{bootstrap: {initdb: null, recovery: {}}}]
unknown-source:
  refused:
    - {bootstrap: {recovery: {source: old}}}
    - {replica: {source: b}, externalClusters: [{name: a}]}
  accepted: [{bootstrap: {recovery: {source: a}}, externalClusters: [{name: a}]}]
empty-source:
  refused: [{externalClusters: [{name: a}]}]
  accepted: [{externalClusters: [{name: a, plugin: {name: b}}]}]
duplicate-source:
  refused: [{externalClusters: [{name: a}, {name: a}]}]
  accepted: [{externalClusters: [{name: a}, {name: b}]}]
duplicate-role:
  refused: [{managed: {roles: [{name: a}, {name: a}]}}]
  accepted: [{managed: {roles: [{name: a}, {name: b}]}}]
duplicate-tablespace:
  refused: [{tablespaces: [{name: a}, {name: a}]}]
  accepted: [{tablespaces: [{name: a}, {name: b}]}]
microservice-import:
  refused: [{bootstrap: {initdb: {import: {type: microservice, databases: [a, b]}}}}]
  accepted:
    - {bootstrap: {initdb: {import: {type: microservice, databases: [a]}}}}
    - {bootstrap: {initdb: {import: {type: monolith, databases: [a, b]}}}}
recovery-targets:
  refused: [{bootstrap: {recovery: {recoveryTarget: {targetName: a, targetImmediate: true}}}}]
  accepted: [{bootstrap: {recovery: {recoveryTarget: {targetName: a, backupID: b}}}}]
image-tag:
  refused:
    - {imageName: "pg:latest"}
    - {imageName: "pg:pg17"}
    - {imageName: "host:5000/pg@sha256:12"}
  accepted: [{imageName: "pg:17.5-bookworm@sha256:ab"}]
supervised-single:
  refused: [{primaryUpdateStrategy: supervised}]
  accepted: [{primaryUpdateStrategy: supervised, instances: 2}]
max-sync-replicas:
  refused: [{instances: 1, maxSyncReplicas: 1}]
  accepted: [{instances: 2, maxSyncReplicas: 1}]
min-sync-replicas:
  refused: [{minSyncReplicas: 1}]
  accepted: [{minSyncReplicas: 1, maxSyncReplicas: 1}]
synchronous-number:
  refused: [{instances: 2, postgresql: {synchronous: {number: 2}}}]
  accepted: [{instances: 2, postgresql: {synchronous: {number: 2, standbyNamesPre: [a]}}}]
synchronous-twice:
  refused: [{maxSyncReplicas: 1, postgresql: {synchronous: {number: 1}}}]
  accepted: [{maxSyncReplicas: 0, postgresql: {synchronous: {number: 1}}}]
request-over-limit:
  refused: [{resources: {requests: {cpu: 1}, limits: {cpu: 500m}}}]
  accepted: [{resources: {requests: {cpu: 1, memory: 1Gi}, limits: {memory: 1024Mi}}}]
fixed-parameter:
  refused:
    - {postgresql: {parameters: {shared_preload_libraries: vectors.so}}}
    - {postgresql: {parameters: {log_destination: stderr}}}
  accepted: [{postgresql: {parameters: {shared_preload_libraries: "", log_destination: csvlog, archive_mode: "on", max_connections: "300"}}}]
parameter-unit:
  refused:
    - {postgresql: {parameters: {shared_buffers: 512Mi}}}
    - {postgresql: {parameters: {max_wal_size: 2G}}}
  accepted: [{postgresql: {parameters: {shared_buffers: 512MB, max_wal_size: "2048"}}}]
shared-buffers:
  refused: [{postgresql: {parameters: {shared_buffers: 1GB}}, resources: {requests: {memory: 512Mi}}}]
  accepted:
    - {postgresql: {parameters: {shared_buffers: 1GB}}}
    - {postgresql: {parameters: {shared_buffers: 1GB}}, resources: {requests: {memory: 1Gi}}}
    - {postgresql: {parameters: {shared_buffers: 1GB}}, resources: {requests: {memory: 1Mi}, limits: {hugepages-2Mi: 2Gi}}}
wal-size-order:
  refused:
    - {postgresql: {parameters: {min_wal_size: 1GB}}}
    - {postgresql: {parameters: {max_wal_size: 64MB}}}
  accepted: [{postgresql: {parameters: {min_wal_size: 1GB, max_wal_size: 4GB}}}]
wal-over-volume:
  refused: [{postgresql: {parameters: {max_wal_size: 2GB}}, walStorage: {size: 2Gi}}]
  accepted:
    - {postgresql: {parameters: {max_wal_size: 2GB}}}
    - {postgresql: {parameters: {max_wal_size: 2GB}}, walStorage: {size: 3Gi}}
wal-level:
  refused:
    - {postgresql: {parameters: {wal_level: minimal}}}
    - {postgresql: {parameters: {wal_level: hot_standby}}}
  accepted: [{postgresql: {parameters: {wal_level: replica}}}]
reserved-variable:
  refused: [{env: [{name: PGTZ}]}]
  accepted: [{env: [{name: TZ}]}]
reserved-role:
  refused: [{managed: {roles: [{name: postgres}]}}]
  accepted: [{managed: {roles: [{name: pgadmin}]}}]
role-password:
  refused: [{managed: {roles: [{disablePassword: true, passwordSecret: {name: a}}]}}]
  accepted: [{managed: {roles: [{passwordSecret: {name: a}}]}}]
primary-service:
  refused: [{managed: {services: {disabledDefaultServices: [rw]}}}]
  accepted: [{managed: {services: {disabledDefaultServices: [r, ro]}}}]
reserved-service:
  refused: [{managed: {services: {additional: [{serviceTemplate: {metadata: {name: one-rw}}}]}}}]
  accepted: [{managed: {services: {additional: [{serviceTemplate: {metadata: {name: one-lb}}}]}}}]
certificate-authority:
  refused: [{certificates: {serverTLSSecret: a}}]
  accepted: [{certificates: {serverTLSSecret: a, serverCASecret: a}}]
alternative-names:
  refused: [{certificates: {serverTLSSecret: a, serverAltDNSNames: [a]}}]
  accepted: [{certificates: {serverAltDNSNames: [a]}}]
anti-affinity:
  refused: [{affinity: {podAntiAffinityType: hard}}]
  accepted: [{affinity: {podAntiAffinityType: required}}]
two-archivers:
  refused: [{plugins: [{isWALArchiver: true}], backup: {barmanObjectStore: {}}}]
  accepted: [{plugins: [{isWALArchiver: true}]}]
wal-volume-removed:
  refused: [{OLD: {walStorage: {size: 1Gi}}}]
  accepted: [{OLD: {}, walStorage: {size: 1Gi}}]
tablespace-removed:
  refused: [{OLD: {tablespaces: [{name: a}]}, tablespaces: [{name: b}]}]
  accepted: [{OLD: {tablespaces: [{name: a}]}, tablespaces: [{name: b}, {name: a}]}]
claim-template-shrinks:
  refused: [{OLD: {storage: {size: 2Gi}}, storage: {pvcTemplate: {resources: {requests: {storage: 1Gi}}}}}]
  accepted: [{OLD: {storage: {size: 2Gi}}, storage: {pvcTemplate: {resources: {requests: {storage: 2048Mi}}}}}]
tablespace-shrinks:
  refused: [{OLD: {tablespaces: [{name: a, storage: {size: 2Gi}}]}, tablespaces: [{name: a, storage: {size: 1Gi}}]}]
  accepted: [{OLD: {tablespaces: [{name: a, storage: {size: 2Gi}}]}, tablespaces: [{name: a, storage: {size: 3Gi}}]}]
default-user-changes:
  refused:
    - {OLD: {}, postgresUID: 999}
    - {OLD: {postgresGID: 999}}
  accepted: [{OLD: {}, postgresUID: 26}]
image-with-parameters-at-switchover:
  refused: [{OLD: {imageName: "pg:17.1", postgresql: {parameters: {a: x}}}, imageName: "pg:17.2", primaryUpdateMethod: switchover, postgresql: {parameters: {a: z}}}]
  accepted: [{OLD: {imageName: "pg:17.1", postgresql: {parameters: {a: x}}}, imageName: "pg:17.2", postgresql: {parameters: {a: z}}}]
image-with-parameters:
  refused: [{OLD: {imageName: "pg:17.1", postgresql: {parameters: {a: x}}}, imageName: "pg:17.2", postgresql: {parameters: {a: z}}}]
  accepted: [{OLD: {imageName: "pg:17.1", postgresql: {parameters: {a: x}}}, imageName: "pg:17.2", postgresql: {parameters: {a: x}}}]
pooler-name:
  refused: [{cluster: {name: one}}]
  accepted: [{cluster: {name: db}}]
auth-query:
  refused:
    - {pgbouncer: {authQuery: q}}
    - {pgbouncer: {authQuerySecret: {name: a}}}
  accepted:
    - {pgbouncer: {}}
    - {pgbouncer: {authQuery: q, authQuerySecret: {name: a}}}
pooler-parameter:
  refused: [{pgbouncer: {parameters: {pool_mode: session}}}]
  accepted: [{pgbouncer: {parameters: {max_client_conn: "100"}}}]
online-backup:
  refused: [{online: true}]
  accepted: [{online: true, method: volumeSnapshot}]
five-field-schedule:
  refused: [{schedule: "0 3 * * *"}]
  accepted:
    - {schedule: "0 0 3 * * *"}
    - {schedule: "@daily"}
