# EMQX operator
version: 1
kinds:
  - group: apps.emqx.io
    kind: EMQX
    creates:
      - {kind: Service, name: ["{metadata.name}-dashboard", "{metadata.name}-listeners", "{metadata.name}-headless"]}
      - {kind: Secret, name: ["{metadata.name}-bootstrap-api-key", "{metadata.name}-node-cookie"]}
      - {kind: ConfigMap, name: "{metadata.name}-configs"}
    refers:
      - {kind: Secret, field: spec.bootstrapAPIKeys.secretRef.key|secret, name: "{self.secretName}", key: "{self.secretKey}", effect: the cluster is not created}
      - {kind: ServiceAccount, field: spec.serviceAccountName, effect: the API server rejects its pods}
      - {kind: storage.k8s.io/StorageClass, field: spec.coreTemplate.spec.volumeClaimTemplates.storageClassName, effect: its claims stay Pending}
