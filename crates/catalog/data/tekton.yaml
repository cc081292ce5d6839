# Tekton
version: 1
kinds:
  - group: triggers.tekton.dev
    kind: EventListener
    creates:
      - {kind: Service, name: "el-{metadata.name}"}
    mayCreate:
      - {kind: apps/Deployment, name: "el-{metadata.name}"}
    refers:
      - {kind: ServiceAccount, field: spec.serviceAccountName, effect: the API server rejects its pods}
      - {kind: triggers.tekton.dev/Trigger, field: spec.triggers.triggerRef, effect: the trigger never fires}
  - group: triggers.tekton.dev
    kind: [EventListener, Trigger]
    refers:
      - {kind: triggers.tekton.dev/TriggerTemplate, field: [spec.template.ref, spec.triggers.template.ref], effect: the trigger starts nothing}
      - kind: [triggers.tekton.dev/TriggerBinding, triggers.tekton.dev/ClusterTriggerBinding]
        field: [spec.bindings, spec.triggers.bindings]
        name: "{self.ref}"
        effect: the trigger starts nothing
  - group: tekton.dev
    kind: Pipeline
    refers:
      - {kind: tekton.dev/Task, field: spec.finally|tasks.taskRef, unless: has(self.resolver) || has(self.bundle) || has(self.apiVersion), effect: its runs fail ("CouldntGetTask")}
  - group: tekton.dev
    kind: [PipelineRun, TaskRun]
    mentions:
      - {kind: tekton.dev/Pipeline, field: spec.pipelineRef, unless: has(self.bundle)}
      - {kind: tekton.dev/Task, field: spec.taskRef, unless: has(self.bundle)}
# The Tekton operator installs these.
preexisting:
  - {kind: rbac.authorization.k8s.io/ClusterRole, names: [tekton-triggers-eventlistener-clusterroles, tekton-triggers-eventlistener-roles]}
installs:
  - {projects: tekton-operator, namespaces: tekton-pipelines}
