# Cluster add-ons with few facts
version: 1
kinds:
  - {group: autoscaling.k8s.io, kind: "*", complete: true}
  - {group: externaldns.k8s.io, kind: "*", complete: true}
  - {group: k8s.cni.cncf.io, kind: "*", complete: true}
  - {group: nfd.k8s-sigs.io, kind: "*", complete: true}
installs:
  - {projects: [gha-runner-scale-set-controller, actions-runner-controller], groups: actions.github.com}
  - {projects: actions-runner-controller, groups: summerwind.dev}
  - {projects: [argo, argocd], groups: argoproj.io}
  - {projects: [vpa, vertical-pod-autoscaler, goldilocks], groups: autoscaling.k8s.io}
  - {projects: external-dns, groups: externaldns.k8s.io}
  - {projects: jaeger, groups: jaegertracing.io}
  - {projects: [multus, network-attachment-definition-client], groups: k8s.cni.cncf.io}
  - {projects: [node-feature-discovery, gpu-operator], groups: nfd.k8s-sigs.io}
  - {projects: contour, groups: projectcontour.io}
  - {projects: system-upgrade-controller, groups: upgrade.cattle.io}
  - {projects: tekton-operator, namespaces: tekton-pipelines}
