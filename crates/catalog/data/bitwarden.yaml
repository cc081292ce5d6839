# Bitwarden Secrets Manager operator
version: 1
kinds:
  - group: k8s.bitwarden.com
    kind: BitwardenSecret
    creates:
      - {kind: Secret, field: spec.secretName}
