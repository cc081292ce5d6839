# Tofu Controller
version: 1
kinds:
  - group: infra.contrib.fluxcd.io
    kind: Terraform
    complete: true
    finalizer: true
    creates:
      - {kind: Secret, field: spec.writeOutputsToSecret.name}
  - group: infra.contrib.fluxcd.io
    kind: Terraform
    unless: object.spec.suspend
    refers:
      - {kind: source.toolkit.fluxcd.io/GitRepository, field: spec.sourceRef, effect: &idle nothing is planned}
      - {kind: infra.contrib.fluxcd.io/Terraform, field: spec.dependsOn, effect: *idle}
      - {kind: [Secret, ConfigMap], field: spec.backendConfigsFrom|varsFrom, effect: *idle}
      - {kind: Secret, field: [spec.cliConfigSecretRef|readInputsFromSecrets, spec.fileMappings.secretRef], effect: *idle}
      - {kind: ServiceAccount, field: spec.serviceAccountName, effect: the API server rejects the runner pod}
installs:
  - {projects: [tf-controller, tofu-controller], groups: infra.contrib.fluxcd.io}
