# Azure Key Vault to Kubernetes (akv2k8s)
version: 1
kinds:
  - group: spv.no
    kind: AzureKeyVaultSecret
    creates:
      - {kind: Secret, field: spec.output.secret.name}
      - {kind: ConfigMap, field: spec.output.configMap.name}
