# Bitwarden Secrets Manager operator
version: 1
kinds:
  - group: k8s.bitwarden.com
    kind: BitwardenSecret
    writes: "*"
    creates:
      - {kind: Secret, field: spec.secretName}
