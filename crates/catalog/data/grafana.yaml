# Grafana operator
version: 1
kinds:
  - {group: grafana.integreatly.org, kind: "*", complete: true}
  - group: grafana.integreatly.org
    kind: Grafana
    creates:
      - {kind: Service, name: ["{metadata.name}-service", "{metadata.name}-alerting"]}
      - {kind: Secret, name: "{metadata.name}-admin-credentials"}
      - {kind: ServiceAccount, name: "{metadata.name}-sa"}
