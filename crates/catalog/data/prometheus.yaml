# Prometheus operator
version: 1
kinds:
  - {group: monitoring.coreos.com, kind: "*", complete: true}
  - {group: monitoring.coreos.com, kind: [PodMonitor, Probe, PrometheusRule, ScrapeConfig, ServiceMonitor], data: false}
  - {group: monitoring.coreos.com, kind: Prometheus, creates: [{kind: Service, name: prometheus-operated}]}
  - {group: monitoring.coreos.com, kind: PrometheusAgent, creates: [{kind: Service, name: prometheus-agent-operated}]}
  - {group: monitoring.coreos.com, kind: Alertmanager, creates: [{kind: Service, name: alertmanager-operated}]}
  - {group: monitoring.coreos.com, kind: ThanosRuler, creates: [{kind: Service, name: thanos-ruler-operated}]}
installs:
  - {projects: [kube-prometheus, prometheus-operator], groups: monitoring.coreos.com}
