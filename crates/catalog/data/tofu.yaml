# Tofu Controller
version: 1
kinds:
  - group: infra.contrib.fluxcd.io
    kind: Terraform
    complete: true
    finalizer: true
    creates:
      - {kind: Secret, field: spec.writeOutputsToSecret.name}
installs:
  - {projects: [tf-controller, tofu-controller], groups: infra.contrib.fluxcd.io}
