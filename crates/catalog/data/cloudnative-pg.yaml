# CloudNativePG
version: 1
kinds:
  - {group: postgresql.cnpg.io, kind: "*", complete: true, deletesCreated: true}
  - {group: barmancloud.cnpg.io, kind: "*", complete: true}
  - group: postgresql.cnpg.io
    kind: Cluster
    data: true
    immutable: [spec.postgresGID, spec.postgresUID]
    growing: [spec.storage.size, spec.walStorage.size]
    creates:
      - kind: Secret
        name: ["{metadata.name}-app", "{metadata.name}-superuser"]
        keys: [dbname, fqdn-jdbc-uri, fqdn-uri, host, jdbc-uri, password, pgpass, port, uri, user, username]
      - {kind: Secret, name: "{metadata.name}-ca", keys: [ca.crt, ca.key]}
      - {kind: Secret, name: ["{metadata.name}-server", "{metadata.name}-replication"]}
      - {kind: Service, name: ["{metadata.name}-rw", "{metadata.name}-ro", "{metadata.name}-r"]}
      - {kind: Service, field: spec.managed.services.additional.serviceTemplate.metadata.name}
      - {kind: ServiceAccount}
  - group: postgresql.cnpg.io
    kind: Pooler
    creates:
      - {kind: Service}
  - {group: postgresql.cnpg.io, kind: Database, data: true, finalizer: true}
installs:
  - {projects: cloudnative-pg, groups: cnpg.io}
