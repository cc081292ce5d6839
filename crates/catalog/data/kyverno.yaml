# Kyverno
version: 1
kinds:
  - {group: kyverno.io, kind: "*", complete: true}
  - {group: policies.kyverno.io, kind: "*", complete: true}
  - group: kyverno.io
    kind: [ClusterPolicy, Policy]
    describesStorage: true
    mayCreate:
      - kind: [ConfigMap, Namespace, PersistentVolumeClaim, Secret, Service, ServiceAccount, cert-manager.io/Issuer,
          external-secrets.io/SecretStore, rbac.authorization.k8s.io/Role, source.toolkit.fluxcd.io/GitRepository,
          source.toolkit.fluxcd.io/HelmRepository, source.toolkit.fluxcd.io/OCIRepository]
        field: [spec.rules.generate, spec.rules.generate.foreach]
        name: "{self.name}"
        namespace: "{metadata.namespace}"
        when: self.kind == kind
      - kind: [ConfigMap, Secret]
        field: spec.rules.generate.**.cloneList.kinds
        name: "*"
        when: self.endsWith(kind)
  # Its expressions compute the objects.
  - group: policies.kyverno.io
    kind: [GeneratingPolicy, NamespacedGeneratingPolicy]
    mayCreate:
      - kind: [ConfigMap, Secret, ServiceAccount]
        field: spec.generate|variables.expression
        name: "*"
        when: self.lowerAscii().matches('[\'"]' + kind.lowerAscii() + 's?[\'"]')
  - group: kyverno.io
    kind: "*"
    generates: object.spec.rules.exists(rule, has(rule.generate) && rule.generate.?kind.orValue(kind).endsWith(kind))
  - {group: policies.kyverno.io, kind: GeneratingPolicy, generates: "true"}
controllers:
  - {name: Kyverno, images: kyverno/kyverno, charts: kyverno}
