# Cluster add-ons with few facts
version: 1
kinds:
  - {group: autoscaling.k8s.io, kind: "*", complete: true}
  - group: autoscaling.k8s.io
    kind: VerticalPodAutoscaler
    mentions:
      - {kind: apps/Deployment, field: spec.targetRef}
  - {group: k8s.cni.cncf.io, kind: "*", complete: true}
  - {group: nfd.k8s-sigs.io, kind: "*", complete: true}
  - {group: monitoring.giantswarm.io, kind: Silence, complete: true}
  - {group: kro.run, kind: ResourceGraphDefinition, defines: [{groups: [kro.run, "{spec.schema.group}"], kinds: "{spec.schema.kind}"}]}
  - {group: templates.gatekeeper.sh, kind: ConstraintTemplate, defines: [{groups: constraints.gatekeeper.sh, kinds: "{spec.crd.spec.names.kind}"}]}
  - {group: operator.knative.dev, kind: [KnativeEventing, KnativeServing], defines: [{groups: knative.dev}]}
  - {group: operator.tekton.dev, kind: "*", defines: [{groups: tekton.dev}]}
# The NVIDIA GPU operator and KubeVirt create these.
preexisting:
  - {kind: node.k8s.io/RuntimeClass, names: [nvidia-cdi, nvidia-legacy]}
  - {kind: rbac.authorization.k8s.io/ClusterRole, names: ["cdi.kubevirt.io:*", "kubevirt.io:*"]}
  - {kind: scheduling.k8s.io/PriorityClass, names: kubevirt-cluster-critical}
installs:
  - {projects: [gha-runner-scale-set-controller, actions-runner-controller], groups: actions.github.com}
  - {projects: actions-runner-controller, groups: summerwind.dev}
  - {projects: [vpa, vertical-pod-autoscaler, goldilocks], groups: autoscaling.k8s.io}
  - {projects: jaeger, groups: jaegertracing.io}
  - {projects: [multus, network-attachment-definition-client], groups: k8s.cni.cncf.io}
  - {projects: [node-feature-discovery, gpu-operator], groups: nfd.k8s-sigs.io}
  - {projects: contour, groups: projectcontour.io}
  - {projects: authentik, objects: [{kind: Service, names: "ak-outpost-*"}]}
  - {projects: silence-operator, groups: [monitoring.giantswarm.io, observability.giantswarm.io]}
