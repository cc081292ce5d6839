# Operators that copy the usual fields of a pod from their resources into the pods that they create
version: 1
kinds:
  - group: postgresql.cnpg.io
    kind: [Cluster, Pooler]
    refers: &fields
      - {kind: Secret, field: [spec.**.secretKeyRef, spec.**.envFrom.secretRef], effect: its pods cannot start ("CreateContainerConfigError")}
      - {kind: ConfigMap, field: [spec.**.configMapKeyRef, spec.**.envFrom.configMapRef], effect: its pods cannot start ("CreateContainerConfigError")}
      - {kind: PersistentVolumeClaim, field: spec.**.volumes|extraVolumes.persistentVolumeClaim.claimName, effect: its pods stay Pending}
      - {kind: scheduling.k8s.io/PriorityClass, field: spec.**.priorityClassName, effect: the API server rejects its pods ("no PriorityClass with name")}
    # The kubelet skips a volume that no container mounts.
    mentions: &volumes
      - {kind: ConfigMap, field: spec.**.volumes|extraVolumes.configMap}
      - {kind: Secret, field: spec.**.volumes|extraVolumes.secret, name: "{self.secretName}"}
  - {group: apps.emqx.io, kind: EMQX, refers: *fields, mentions: *volumes}
  - {group: barmancloud.cnpg.io, kind: ObjectStore, refers: *fields}
  - {group: dragonflydb.io, kind: Dragonfly, refers: *fields}
  - {group: grafana.integreatly.org, kind: Grafana, refers: *fields, mentions: *volumes}
  - {group: infra.contrib.fluxcd.io, kind: Terraform, refers: *fields, mentions: *volumes}
  - {group: k8s.keycloak.org, kind: Keycloak, refers: *fields, mentions: *volumes}
  - {group: k8s.mariadb.com, kind: [MariaDB, MaxScale], refers: *fields, mentions: *volumes}
  - {group: monitoring.coreos.com, kind: [Alertmanager, Prometheus, PrometheusAgent, ThanosRuler], refers: *fields, mentions: *volumes}
  - {group: opentelemetry.io, kind: OpenTelemetryCollector, unless: object.spec.mode == 'sidecar', refers: *fields, mentions: *volumes}
  - {group: postgres-operator.crunchydata.com, kind: [PGAdmin, PostgresCluster], refers: *fields}
  - {group: rabbitmq.com, kind: RabbitmqCluster, refers: *fields, mentions: *volumes}
  - {group: upgrade.cattle.io, kind: Plan, refers: *fields}
