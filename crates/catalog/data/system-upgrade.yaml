# Rancher's system-upgrade-controller
version: 1
kinds:
  - group: upgrade.cattle.io
    kind: Plan
    complete: true
    refers:
      - {kind: ServiceAccount, field: spec.serviceAccountName, effect: the API server rejects the pods that upgrade nodes}
      - {kind: Secret, field: spec.secrets, effect: no node is upgraded}
installs:
  - {projects: system-upgrade-controller, groups: upgrade.cattle.io}
