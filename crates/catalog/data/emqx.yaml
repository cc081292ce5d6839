# EMQX operator
version: 1
kinds:
  - group: apps.emqx.io
    kind: EMQX
    creates:
      - {kind: Service, name: ["{metadata.name}-dashboard", "{metadata.name}-listeners", "{metadata.name}-headless"]}
      - {kind: Secret, name: "{metadata.name}-bootstrap-api-key"}
