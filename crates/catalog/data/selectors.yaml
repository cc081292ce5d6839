# Kinds that find other objects by their labels or fields
version: 1
kinds:
  # Without a label selector nothing is selected, and without a namespace selector only the own namespace is searched.
  - group: monitoring.coreos.com
    kind: Prometheus
    selects:
      - {kind: monitoring.coreos.com/PrometheusRule, labels: spec.ruleSelector, namespaces: spec.ruleNamespaceSelector, dialect: Prometheus, effect: &unread its rules are never evaluated}
  - group: monitoring.coreos.com
    kind: ThanosRuler
    selects:
      - {kind: monitoring.coreos.com/PrometheusRule, labels: spec.ruleSelector, namespaces: spec.ruleNamespaceSelector, dialect: Thanos, effect: *unread}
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
  - group: operator.victoriametrics.com
    kind: VMAlert
    selects:
      - {kind: &rules [monitoring.coreos.com/PrometheusRule, operator.victoriametrics.com/VMRule], namespaces: "*", dialect: VictoriaMetrics}
      - {kind: *rules, namespaces: "*", when: "object.spec.extraArgs['rule.defaultRuleType'] != 'prometheus'", dialect: VictoriaLogs}
  - group: operator.victoriametrics.com
    kind: VMAgent
    selects: &monitors
      - {kind: [monitoring.coreos.com/ServiceMonitor, monitoring.coreos.com/PodMonitor, monitoring.coreos.com/Probe, monitoring.coreos.com/ScrapeConfig], namespaces: "*"}
  - {group: opentelemetry.io, kind: OpenTelemetryCollector, when: object.spec.targetAllocator.prometheusCR.enabled, selects: *monitors}

  # apis/v1/gateway_types.go: one listener must meet all conditions. If a reference names no listener that allows the route's
  # namespace, it is broken, so `among` leaves that to the check of references.
  - group: gateway.networking.k8s.io
    kind: Gateway
    selects:
      - kind: &routes [gateway.networking.k8s.io/GRPCRoute, gateway.networking.k8s.io/HTTPRoute, gateway.networking.k8s.io/TCPRoute,
          gateway.networking.k8s.io/TLSRoute, gateway.networking.k8s.io/UDPRoute]
        field: spec.listeners
        when: self.?allowedRoutes.?namespaces.?from.orValue('') != 'Selector'
        namespaces: "*"
        among: &named >-
          target.spec.parentRefs.exists(it, it.name == object.metadata.name && it.?kind.orValue('Gateway') == 'Gateway'
            && it.?namespace.orValue(target.metadata.namespace) == ns
            && (has(it.sectionName) ? it.sectionName == self.name : it.?port.orValue(self.port) == self.port))
          && (target.metadata.namespace == ns || self.allowedRoutes.namespaces.from != 'Same')
        rejects: &unfit
          - when: >-
              !(target.kind in {'HTTP': ['GRPCRoute', 'HTTPRoute'], 'HTTPS': ['GRPCRoute', 'HTTPRoute'], 'TLS': ['TCPRoute', 'TLSRoute'],
                'TCP': ['TCPRoute'], 'UDP': ['UDPRoute']}[self.protocol])
              || size(self.allowedRoutes.kinds) > 0 && self.allowedRoutes.kinds.all(it, it.kind != target.kind)
            effect: the protocol or `allowedRoutes.kinds` of the listener excludes this kind of route ("NotAllowedByListeners")
          - when: >-
              target.spec.parentRefs.all(it, it.name != object.metadata.name || it.?sectionName.orValue(self.name) != self.name
                || int(it.port) != int(self.port))
            effect: the listener that `sectionName` names has another port ("NoMatchingParent")
        matches: &hostname >-
          !has(self.hostname) || size(target.spec.?hostnames.orValue([])) == 0
          || target.spec.hostnames.exists(name, name == self.hostname || (name + self.hostname).contains('${')
            || self.hostname.startsWith('*.') && name.endsWith(self.hostname.substring(1))
            || name.startsWith('*.') && self.hostname.endsWith(name.substring(1)))
        effect: &unserved no listener that admits its kind, port and namespace serves any of its hostnames ("NoMatchingListenerHostname")
      - {kind: *routes, field: spec.listeners, when: self.allowedRoutes.namespaces.from == 'Selector', namespaces: "*",
        among: *named, amongNamespaces: allowedRoutes.namespaces.selector, rejects: *unfit, matches: *hostname, effect: *unserved}

  - group: grafana.integreatly.org
    kind: [GrafanaAlertRuleGroup, GrafanaContactPoint, GrafanaDashboard, GrafanaDatasource, GrafanaFolder]
    selects:
      - kind: grafana.integreatly.org/Grafana
        labels: spec.instanceSelector
        namespaces: "*"
        matches: target.metadata.namespace == ns || object.spec.allowCrossNamespaceImport
        required: true
        effect: nothing is imported ("NoMatchingInstance"); another namespace needs `allowCrossNamespaceImport`
