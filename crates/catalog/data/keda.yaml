# KEDA
version: 1
kinds:
  - {group: keda.sh, kind: "*", complete: true}
  - {group: eventing.keda.sh, kind: "*", complete: true}
  - {group: http.keda.sh, kind: "*", complete: true}
  - {group: keda.sh, kind: [ScaledJob, ScaledObject], finalizer: true}
