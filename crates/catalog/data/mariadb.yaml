# MariaDB operator
version: 1
kinds:
  - {group: k8s.mariadb.com, kind: [Database, MariaDB], data: true}
  - {group: k8s.mariadb.com, kind: [Database, Grant, User], finalizer: true}
  - {group: mariadb.mmontes.io, kind: [Database, MariaDB], data: true}
  - group: k8s.mariadb.com
    kind: "*"
    refers:
      - {kind: [k8s.mariadb.com/MariaDB, k8s.mariadb.com/ExternalMariaDB], field: spec.mariaDbRef, effect: it is never reconciled}
      - {kind: k8s.mariadb.com/MaxScale, field: spec.maxScaleRef, effect: it is never reconciled}
      - {kind: ConfigMap, field: spec.myCnfConfigMapKeyRef, unless: has(object.spec.myCnf)}
      - {kind: ConfigMap, field: spec.sqlConfigMapKeyRef, unless: has(object.spec.sql)}
      - {kind: Secret, field: [spec.storage.s3.**.accessKeyIdSecretKeyRef|caSecretKeyRef|secretAccessKeySecretKeyRef|sessionTokenSecretKeyRef], effect: backups fail}
      - {kind: storage.k8s.io/StorageClass, field: spec.storage.**.storageClassName, effect: its claims stay Pending}
  - group: k8s.mariadb.com
    kind: [Connection, ExternalMariaDB, SqlJob, User]
    refers:
      - {kind: Secret, field: spec.passwordHashSecretKeyRef|passwordSecretKeyRef, effect: it is never reconciled}
  - group: k8s.mariadb.com
    kind: MariaDB
    creates:
      - {kind: Service, name: ["{metadata.name}", "{metadata.name}-internal"]}
      - {kind: Service, name: ["{metadata.name}-primary", "{metadata.name}-secondary"], when: object.spec.galera.enabled || object.spec.replication.enabled}
      - {kind: Secret, field: spec.**.passwordSecretKeyRef|replPasswordSecretKeyRef|rootPasswordSecretKeyRef, when: self.generate}
      - {kind: Secret, field: spec.connection|primaryConnection|secondaryConnection.secretName}
    mayCreate:
      - {kind: apps/StatefulSet}
      - {kind: PersistentVolumeClaim, name: "storage-{metadata.name}-*"}
      - {kind: k8s.mariadb.com/MaxScale, field: spec.maxScale, name: "{metadata.name}-maxscale"}
    # Early releases generate these without being asked.
    mentions:
      - {kind: Secret, field: spec.passwordSecretKeyRef|rootPasswordSecretKeyRef, unless: self.generate}
  - {group: k8s.mariadb.com, kind: Connection, creates: [{kind: Secret, name: "{spec.secretName|metadata.name}"}]}
