# Prometheus operator
version: 1
kinds:
  - {group: monitoring.coreos.com, kind: "*", complete: true}
  - {group: monitoring.coreos.com, kind: [PodMonitor, Probe, PrometheusRule, ScrapeConfig, ServiceMonitor], data: false}
  - group: monitoring.coreos.com
    kind: [AlertmanagerConfig, PodMonitor, Probe, ScrapeConfig, ServiceMonitor]
    refers:
      - kind: Secret
        field: &secrets
          - spec.**.authorization.credentials
          - spec.**.basicAuth.username|password
          - spec.**.ca|cert|client_ca|clientId.secret
          - spec.**.bearerTokenSecret|clientSecret|keySecret|accessKey|secretKey
          - spec.**.proxyConnectHeader.*
        # Some of these keys hold a plain string elsewhere.
        when: has(self.key)
        effect: the operator ignores the whole object
      - kind: ConfigMap
        field: &configMaps spec.**.ca|cert|client_ca|clientId.configMap
        effect: the operator ignores the whole object
  - group: monitoring.coreos.com
    kind: AlertmanagerConfig
    refers:
      - kind: Secret
        field: spec.receivers.*.apiKey|apiSecret|apiURL|authPassword|authSecret|botToken|routingKey|serviceKey|token|tokenID|urlSecret|userKey|webhookUrl|webhookURL
        # For some receivers, `apiURL` is the URL itself.
        when: has(self.key)
        effect: the operator ignores the whole object, so its receivers get no alerts
  - group: monitoring.coreos.com
    kind: ScrapeConfig
    refers:
      - {kind: Secret, field: spec.*.applicationCredentialSecret|applicationSecret|consumerKey|tokenRef, effect: the operator ignores the whole object}
      - {kind: Secret, field: spec.openstackSDConfigs.password, effect: the operator ignores the whole object}
  - group: monitoring.coreos.com
    kind: [Alertmanager, Prometheus, PrometheusAgent, ThanosRuler]
    refers:
      - {kind: Secret, field: *secrets, when: has(self.key), effect: the operator does not reconcile it}
      - {kind: ConfigMap, field: *configMaps, effect: the operator does not reconcile it}
      - {kind: Secret, field: spec.additionalAlertManagerConfigs|additionalAlertRelabelConfigs|additionalScrapeConfigs, effect: the operator does not reconcile it}
      - {kind: Service, field: spec.serviceName, effect: the operator does not reconcile it}
      - kind: Secret
        field: [spec.secrets, spec.thanos.objectStorageConfig|tracingConfig, spec.alertRelabelConfigs|alertmanagersConfig|objectStorageConfig|queryConfig|tracingConfig]
        effect: its pods cannot start
      - {kind: ConfigMap, field: spec.configMaps, effect: its pods cannot start}
      - {kind: ServiceAccount, field: spec.serviceAccountName, effect: the API server rejects its pods}
      - {kind: storage.k8s.io/StorageClass, field: spec.storage.volumeClaimTemplate.spec.storageClassName, effect: its claims stay Pending}
  - group: monitoring.coreos.com
    kind: Prometheus
    pods:
      labels: {app.kubernetes.io/name: prometheus, operator.prometheus.io/name: "{metadata.name}"}
      ports: [9090, 10901]
      callsApiServer: true
      scrapes: true
    creates:
      - {kind: Service, name: prometheus-operated, unless: has(object.spec.serviceName)}
    mayCreate:
      - {kind: apps/StatefulSet, name: "prometheus-{metadata.name}*"}
      # github.com/prometheus-operator/prometheus-operator, pkg/prometheus
      - {kind: Secret, name: ["prometheus-{metadata.name}", "prometheus-{metadata.name}-tls-assets*", "prometheus-{metadata.name}-web-config"]}
      - {kind: ConfigMap, name: "prometheus-{metadata.name}-rulefiles-*"}
    mentions:
      - {kind: Service, field: spec.alerting.alertmanagers}
  - group: monitoring.coreos.com
    kind: PrometheusAgent
    pods:
      labels: {app.kubernetes.io/name: prometheus-agent, operator.prometheus.io/name: "{metadata.name}"}
      ports: [9090]
      callsApiServer: true
      scrapes: true
    creates:
      - {kind: Service, name: prometheus-agent-operated, unless: has(object.spec.serviceName)}
  - group: monitoring.coreos.com
    kind: Alertmanager
    pods: {labels: {app.kubernetes.io/name: alertmanager, alertmanager: "{metadata.name}"}, ports: [9093, 9094]}
    creates:
      - {kind: Service, name: alertmanager-operated, unless: has(object.spec.serviceName)}
    mayCreate:
      - {kind: apps/StatefulSet, name: "alertmanager-{metadata.name}"}
      # pkg/alertmanager
      - {kind: Secret, name: ["alertmanager-{metadata.name}-generated", "alertmanager-{metadata.name}-tls-assets*", "alertmanager-{metadata.name}-web-config"]}
    refers:
      - {kind: monitoring.coreos.com/AlertmanagerConfig, field: spec.alertmanagerConfiguration, effect: the operator does not reconcile it}
      - {kind: Secret, field: spec.alertmanagerConfiguration.templates.secret, effect: its pods cannot start}
      - {kind: ConfigMap, field: spec.alertmanagerConfiguration.templates.configMap, effect: its pods cannot start}
      - kind: Secret
        field:
          - spec.alertmanagerConfiguration.global.opsGenieApiKey|opsGenieApiUrl|slackApiUrl
          - spec.alertmanagerConfiguration.global.*.apiKey|apiSecret|authPassword|authSecret|token|tokenID
        effect: the operator does not reconcile it
      - kind: Secret
        field: spec.configSecret
        unless: has(object.spec.alertmanagerConfiguration)
        severity: warning
        effect: Alertmanager runs with a default configuration that sends no alerts
  - group: monitoring.coreos.com
    kind: ThanosRuler
    creates:
      - {kind: Service, name: thanos-ruler-operated, unless: has(object.spec.serviceName)}
installs:
  - {projects: [kube-prometheus, prometheus-operator], groups: monitoring.coreos.com}
controllers:
  - {name: Prometheus operator, images: prometheus-operator, charts: [kube-prometheus, kube-prometheus-stack]}
