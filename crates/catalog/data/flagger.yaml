# Flagger
version: 1
kinds:
  - group: flagger.app
    kind: Canary
    creates:
      - kind: Service
        name:
          - "{spec.service.name|spec.targetRef.name}"
          - "{spec.service.name|spec.targetRef.name}-primary"
          - "{spec.service.name|spec.targetRef.name}-canary"
    mayCreate:
      - {kind: [apps/Deployment, apps/DaemonSet], name: "{spec.targetRef.name}-primary"}
    refers:
      - {kind: apps/Deployment, field: spec.targetRef|autoscalerRef|ingressRef, effect: the canary is not initialised}
      - {kind: flagger.app/MetricTemplate, field: spec.analysis.metrics.templateRef, effect: every analysis fails}
      - {kind: flagger.app/AlertProvider, field: spec.analysis.alerts.providerRef, severity: warning, effect: no alert is sent}
  - group: flagger.app
    kind: [AlertProvider, MetricTemplate]
    complete: true
    refers:
      - {kind: Secret, field: [spec.secretRef, spec.provider.secretRef]}
