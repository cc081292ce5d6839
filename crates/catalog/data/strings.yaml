# The types of strings that the API server stores unchecked
version: 1
kinds:
  - group: ""
    kind: [ConfigMap, Secret]
    strings: &files
      - {syntax: json, field: &keys [data|stringData.*, spec.target.template.data.*], when: "key.endsWith('.json') || key == '.dockerconfigjson'", unless: "key.lowerAscii().startsWith('appsettings')"}
      - {syntax: jsonc, field: *keys, when: "key.endsWith('.jsonc') || key.endsWith('.json') && key.lowerAscii().startsWith('appsettings')"}
      - {syntax: yaml, field: *keys, when: "key.endsWith('.yaml') || key.endsWith('.yml')"}
      - {syntax: toml, field: *keys, when: "key.endsWith('.toml')"}
  - {group: external-secrets.io, kind: ExternalSecret, strings: *files}
  - {group: k8s.cni.cncf.io, kind: NetworkAttachmentDefinition, strings: [{syntax: json, field: spec.config}]}
  - {group: grafana.integreatly.org, kind: GrafanaDashboard, strings: [{syntax: json, field: spec.json}, {syntax: url, field: spec.url}]}
  - {group: opentelemetry.io, kind: OpenTelemetryCollector, strings: [{syntax: yaml, field: spec.config}, {syntax: image, field: spec.image}]}
  - {group: helm.cattle.io, kind: [HelmChart, HelmChartConfig], strings: [{syntax: yaml, field: spec.valuesContent}]}

  - {group: monitoring.coreos.com, kind: PrometheusRule, strings: [{syntax: promql, field: spec.groups.rules.expr}]}
  - {group: loki.grafana.com, kind: [AlertingRule, RecordingRule], strings: [{syntax: logql, field: spec.groups.rules.expr}]}
  - group: operator.victoriametrics.com
    kind: VMRule
    strings:
      - syntax: metricsql
        field: spec.groups.rules.expr
        unless: object.spec.groups.exists(group, !(group.type in ['', 'prometheus']) && group.rules.exists(rule, rule.expr == self))
  - group: monitoring.coreos.com
    kind: [PodMonitor, Probe, ScrapeConfig, ServiceMonitor]
    strings:
      - {syntax: regex, field: [spec.endpoints|podMetricsEndpoints.relabelings|metricRelabelings.regex, spec.relabelings|metricRelabelings.regex]}
      - {syntax: hostPort, field: spec.prober.url}
  - group: monitoring.coreos.com
    kind: [Alertmanager, Prometheus, PrometheusAgent, ThanosRuler]
    strings: [{syntax: image, field: spec.image}, {syntax: url, field: spec.remoteWrite|remoteRead.url}]

  - {group: volsync.backube, kind: [ReplicationDestination, ReplicationSource], strings: [{syntax: schedule, field: spec.trigger.schedule}]}
  - {group: velero.io, kind: Schedule, strings: [{syntax: schedule, field: spec.schedule}]}
  - {group: snapscheduler.backube, kind: SnapshotSchedule, strings: [{syntax: schedule, field: spec.schedule}]}
  - {group: longhorn.io, kind: RecurringJob, strings: [{syntax: schedule, field: spec.cron}]}
  - {group: k8s.mariadb.com, kind: [Backup, SqlJob], strings: [{syntax: schedule, field: spec.schedule.cron}]}
  - {group: postgres-operator.crunchydata.com, kind: PostgresCluster, strings: [{syntax: schedule, field: spec.backups.pgbackrest.repos.schedules.*}]}
  - {group: argoproj.io, kind: CronWorkflow, strings: [{syntax: schedule, field: spec.schedule|schedules}]}
  - {group: kyverno.io, kind: [CleanupPolicy, ClusterCleanupPolicy], strings: [{syntax: schedule, field: spec.schedule}]}
  - {group: keda.sh, kind: [ScaledJob, ScaledObject], strings: [{syntax: schedule, field: spec.triggers.metadata.start|end}]}
  - {group: postgresql.cnpg.io, kind: ScheduledBackup, strings: [{syntax: scheduleWithSeconds, field: spec.schedule}]}

  - {group: postgresql.cnpg.io, kind: Cluster, strings: [{syntax: image, field: spec.imageName}, {syntax: url, field: spec.backup.barmanObjectStore.endpointURL}]}
  - {group: dragonflydb.io, kind: Dragonfly, strings: &image [{syntax: image, field: spec.image}]}
  - {group: k8s.mariadb.com, kind: MariaDB, strings: *image}
  - {group: rabbitmq.com, kind: RabbitmqCluster, strings: *image}
  - {group: apps.emqx.io, kind: EMQX, strings: *image}
  - {group: ceph.rook.io, kind: CephCluster, strings: [{syntax: image, field: spec.cephVersion.image}, {syntax: regex, field: spec.storage.deviceFilter|devicePathFilter}]}

  - {group: source.toolkit.fluxcd.io, kind: OCIRepository, strings: [{syntax: ociUrl, field: spec.url}]}
  - {group: source.toolkit.fluxcd.io, kind: [GitRepository, HelmRepository], strings: [{syntax: url, field: spec.url}]}
  - {group: image.toolkit.fluxcd.io, kind: ImageRepository, strings: [{syntax: image, field: spec.image}, {syntax: regex, field: spec.exclusionList}]}
  - {group: image.toolkit.fluxcd.io, kind: ImagePolicy, strings: [{syntax: regex, field: spec.filterTags.pattern}]}
  - {group: notification.toolkit.fluxcd.io, kind: Alert, strings: [{syntax: regex, field: spec.inclusionList|exclusionList}]}
  - {group: cert-manager.io, kind: [ClusterIssuer, Issuer], strings: [{syntax: url, field: spec.acme|vault.server}]}
  - {group: external-secrets.io, kind: ExternalSecret, strings: [{syntax: regex, field: [spec.dataFrom.rewrite.regexp.source, spec.dataFrom.find.name.regexp]}]}
  - {group: external-secrets.io, kind: [ClusterSecretStore, SecretStore], strings: [{syntax: url, field: [spec.provider.vault.server, spec.provider.onepassword.connectHost]}]}

  - {group: metallb.io, kind: IPAddressPool, strings: [{syntax: cidr, field: spec.addresses}]}
  - {group: cilium.io, kind: CiliumLoadBalancerIPPool, strings: [{syntax: cidr, field: spec.blocks.cidr|start|stop}]}
  - group: traefik.io
    kind: Middleware
    strings:
      - {syntax: cidr, field: spec.ipAllowList|ipWhiteList.sourceRange}
      - {syntax: regex, field: spec.redirectRegex|replacePathRegex|stripPrefixRegex.regex}
      - {syntax: url, field: spec.forwardAuth.address}
