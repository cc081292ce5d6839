# Vault Secrets Operator
version: 1
kinds:
  - {group: secrets.hashicorp.com, kind: [VaultStaticSecret, VaultDynamicSecret], writes: "*"}
  - group: secrets.hashicorp.com
    kind: [VaultStaticSecret, VaultDynamicSecret, VaultPKISecret]
    creates:
      - {kind: Secret, field: spec.destination.name, annotationsFrom: spec.destination.annotations}
    refers:
      - {kind: secrets.hashicorp.com/VaultAuth, field: spec.vaultAuthRef, effect: the Secret is not written}
      - {kind: secrets.hashicorp.com/SecretTransformation, field: spec.destination.transformation.transformationRefs, effect: the Secret is not written}
    mentions:
      - {kind: [apps/Deployment, apps/DaemonSet, apps/StatefulSet, argoproj.io/Rollout], field: spec.rolloutRestartTargets}
  - group: secrets.hashicorp.com
    kind: [VaultAuth, VaultConnection]
    complete: true
    refers:
      - {kind: secrets.hashicorp.com/VaultConnection, field: spec.vaultConnectionRef, effect: the operator cannot reach Vault}
      - {kind: Secret, field: spec.caCertSecretRef, keys: ca.crt, effect: the operator cannot reach Vault}
installs:
  - {projects: vault-secrets-operator, groups: secrets.hashicorp.com}
