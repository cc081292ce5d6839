# Kinds that find other objects by their labels or fields
version: 1
kinds:
  # Without a label selector nothing is selected, and without a namespace selector only the own namespace is searched.
  - group: monitoring.coreos.com
    kind: [Prometheus, ThanosRuler]
    selects:
      - {kind: monitoring.coreos.com/PrometheusRule, labels: spec.ruleSelector, namespaces: spec.ruleNamespaceSelector, effect: its rules are never evaluated}
  - group: monitoring.coreos.com
    kind: [Prometheus, PrometheusAgent]
    selects:
      - {kind: monitoring.coreos.com/ServiceMonitor, labels: spec.serviceMonitorSelector, namespaces: spec.serviceMonitorNamespaceSelector, effect: &unscraped its targets are never scraped}
      - {kind: monitoring.coreos.com/PodMonitor, labels: spec.podMonitorSelector, namespaces: spec.podMonitorNamespaceSelector, effect: *unscraped}
      - {kind: monitoring.coreos.com/Probe, labels: spec.probeSelector, namespaces: spec.probeNamespaceSelector, effect: *unscraped}
      - {kind: monitoring.coreos.com/ScrapeConfig, labels: spec.scrapeConfigSelector, namespaces: spec.scrapeConfigNamespaceSelector, effect: *unscraped}
  - group: monitoring.coreos.com
    kind: Alertmanager
    selects:
      - {kind: monitoring.coreos.com/AlertmanagerConfig, labels: spec.alertmanagerConfigSelector, namespaces: spec.alertmanagerConfigNamespaceSelector, effect: its receivers get no alerts}
      - {kind: monitoring.coreos.com/AlertmanagerConfig, among: target.metadata.name == object.spec.alertmanagerConfiguration.name}
  # These can read the same kinds, with selectors that are not modelled.
  - {group: operator.victoriametrics.com, kind: VMAlert, selects: [{kind: monitoring.coreos.com/PrometheusRule, namespaces: "*"}]}
  - group: operator.victoriametrics.com
    kind: VMAgent
    selects: &monitors
      - {kind: [monitoring.coreos.com/ServiceMonitor, monitoring.coreos.com/PodMonitor, monitoring.coreos.com/Probe, monitoring.coreos.com/ScrapeConfig], namespaces: "*"}
  - {group: opentelemetry.io, kind: OpenTelemetryCollector, when: object.spec.targetAllocator.prometheusCR.enabled, selects: *monitors}

  - group: gateway.networking.k8s.io
    kind: Gateway
    selects:
      - kind: [gateway.networking.k8s.io/GRPCRoute, gateway.networking.k8s.io/HTTPRoute, gateway.networking.k8s.io/TLSRoute]
        field: spec.listeners
        namespaces: "*"
        among: >-
          target.spec.parentRefs.exists(it, it.name == object.metadata.name && it.?kind.orValue('Gateway') == 'Gateway'
            && it.?namespace.orValue(target.metadata.namespace) == ns && it.?sectionName.orValue(self.name) == self.name)
        matches: >-
          !has(self.hostname) || size(target.spec.?hostnames.orValue([])) == 0
          || target.spec.hostnames.exists(name, name == self.hostname || (name + self.hostname).contains('${')
            || self.hostname.startsWith('*.') && name.endsWith(self.hostname.substring(1))
            || name.startsWith('*.') && self.hostname.endsWith(name.substring(1)))
        effect: no listener serves any of its hostnames ("NoMatchingListenerHostname")

  - group: grafana.integreatly.org
    kind: [GrafanaAlertRuleGroup, GrafanaContactPoint, GrafanaDashboard, GrafanaDatasource, GrafanaFolder]
    selects:
      - kind: grafana.integreatly.org/Grafana
        labels: spec.instanceSelector
        namespaces: "*"
        matches: target.metadata.namespace == ns || object.spec.allowCrossNamespaceImport
        required: true
        effect: nothing is imported ("NoMatchingInstance"); another namespace needs `allowCrossNamespaceImport`
