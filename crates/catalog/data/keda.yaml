# KEDA
version: 1
kinds:
  - {group: keda.sh, kind: "*", complete: true}
  - {group: eventing.keda.sh, kind: "*", complete: true}
  - {group: http.keda.sh, kind: "*", complete: true}
  - group: keda.sh
    kind: [ScaledJob, ScaledObject]
    finalizer: true
    refers:
      - {kind: [apps/Deployment, apps/StatefulSet], field: spec.scaleTargetRef, effect: nothing is scaled}
      - {kind: [keda.sh/TriggerAuthentication, keda.sh/ClusterTriggerAuthentication], field: spec.triggers.authenticationRef, effect: the trigger has no credentials}
  - group: keda.sh
    kind: [ClusterTriggerAuthentication, TriggerAuthentication]
    refers:
      - {kind: Secret, field: [spec.secretTargetRef, spec.**.valueFrom.secretKeyRef], effect: triggers get an empty parameter}
      - {kind: ConfigMap, field: spec.configMapTargetRef, effect: triggers get an empty parameter}
      - {kind: ServiceAccount, field: spec.boundServiceAccountToken.serviceAccountName, effect: triggers get an empty parameter}
