# Custom workloads whose templates are complete pods. Those that an operator completes are in pod-fields.yaml.
version: 1
kinds:
  - {group: argoproj.io, kind: Rollout, unless: &idle object.spec.replicas == 0, podTemplates: spec.template}
  - {group: argoproj.io, kind: Experiment, podTemplates: spec.templates.template}
  - {group: keda.sh, kind: ScaledJob, podTemplates: spec.jobTargetRef.template}
  - {group: apps.kruise.io, kind: [BroadcastJob, CloneSet, DaemonSet, StatefulSet], unless: *idle, podTemplates: spec.template}
  - {group: apps.kruise.io, kind: AdvancedCronJob, unless: object.spec.paused, podTemplates: spec.template.jobTemplate|broadcastJobTemplate.spec.template}
  - {group: apps.openshift.io, kind: DeploymentConfig, unless: *idle, podTemplates: spec.template}
  # These create nothing that their own pods could read.
  - {group: argoproj.io, kind: Rollout, complete: true}
  - {group: apps.kruise.io, kind: [AdvancedCronJob, BroadcastJob, CloneSet, DaemonSet, StatefulSet], complete: true}
  - {group: apps.openshift.io, kind: DeploymentConfig, complete: true}
