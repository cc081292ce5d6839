# sops-secrets-operator
version: 1
kinds:
  - group: isindir.github.com
    kind: SopsSecret
    writes: "*"
    deletesCreated: true
    creates:
      - {kind: Secret, field: spec.secretTemplates.name}
