# Network plugins and distributions, which a cluster has before Flux can run
version: 1
installs:
  - platform: true
    groups: [antrea.io, cloud.google.com, eks.amazonaws.com, gke.io, helm.cattle.io, k8s.amazonaws.com, openshift.io, ovn.org, projectcalico.org, talos.dev]
  - {projects: [calico, tigera-operator], groups: projectcalico.org}
  - {projects: tigera-operator, namespaces: [calico-apiserver, calico-system]}
