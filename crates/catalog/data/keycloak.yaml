# Keycloak operator
version: 1
kinds:
  - group: k8s.keycloak.org
    kind: Keycloak
    creates:
      - {kind: Service, name: ["{metadata.name}-service", "{metadata.name}-discovery"]}
      - {kind: Service, field: spec.http.serviceName}
      - {kind: Secret, name: "{metadata.name}-initial-admin", unless: has(object.spec.bootstrapAdmin.user.secret)}
    mayCreate:
      - {kind: apps/StatefulSet}
    refers:
      - kind: Secret
        field: [spec.db.passwordSecret|usernameSecret, spec.additionalOptions|env.secret, spec.http.tlsSecret, spec.bootstrapAdmin.*.secret, spec.truststores.*.secret]
        effect: its pods cannot start
      - {kind: ConfigMap, field: [spec.cache.configMapFile, spec.truststores.*.configMap], effect: its pods cannot start}
    mentions:
      - {kind: Secret, field: spec.admin|ingress.tlsSecret}
      - {kind: networking.k8s.io/IngressClass, field: spec.ingress.className}
  - group: k8s.keycloak.org
    kind: KeycloakRealmImport
    refers:
      - {kind: k8s.keycloak.org/Keycloak, field: spec.keycloakCRName, effect: the realm is not imported}
      - {kind: Secret, field: spec.placeholders.*.secret, effect: the realm is not imported}
