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
installs:
  - {projects: [pgo, crunchy], groups: crunchydata.com}
