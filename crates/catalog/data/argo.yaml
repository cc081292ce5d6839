# Argo Rollouts
version: 1
kinds:
  - group: argoproj.io
    kind: Rollout
    refers:
      - {kind: apps/Deployment, field: spec.workloadRef, effect: &invalid the rollout is degraded ("InvalidSpec")}
      - {kind: Service, field: spec.strategy.*.activeService|canaryService|previewService|stableService, effect: *invalid}
      - {kind: argoproj.io/AnalysisTemplate, field: spec.strategy.**.templates, name: "{self.templateName}", unless: self.clusterScope, effect: *invalid}
      - {kind: argoproj.io/ClusterAnalysisTemplate, field: spec.strategy.**.templates, name: "{self.templateName}", when: self.clusterScope, effect: *invalid}
installs:
  - {projects: [argo, argocd], groups: argoproj.io}
