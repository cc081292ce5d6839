# Secrets Store CSI Driver
version: 1
kinds:
  - group: secrets-store.csi.x-k8s.io
    kind: SecretProviderClass
    creates:
      - {kind: Secret, field: spec.secretObjects.secretName}
