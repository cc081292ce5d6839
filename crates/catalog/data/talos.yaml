# Talos Linux
version: 1
kinds:
  - {group: talos.dev, kind: ServiceAccount, complete: true, creates: [{kind: Secret}]}
