# Keycloak operator
version: 1
kinds:
  - group: k8s.keycloak.org
    kind: Keycloak
    creates:
      - {kind: Service, name: ["{metadata.name}-service", "{metadata.name}-discovery"]}
      - {kind: Secret, name: "{metadata.name}-initial-admin"}
