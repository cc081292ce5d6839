# Infisical secrets operator
version: 1
kinds:
  - group: secrets.infisical.com
    kind: InfisicalSecret
    creates:
      - {kind: Secret, field: spec.managedSecretReference, name: "{self.secretName}", namespace: "{self.secretNamespace|metadata.namespace}"}
