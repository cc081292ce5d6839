# Vault Secrets Operator
version: 1
kinds:
  - group: secrets.hashicorp.com
    kind: [VaultStaticSecret, VaultDynamicSecret, VaultPKISecret]
    creates:
      - {kind: Secret, field: spec.destination.name}
installs:
  - {projects: vault-secrets-operator, groups: secrets.hashicorp.com}
