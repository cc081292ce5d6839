# Cluster API
version: 1
kinds:
  - {group: cluster.x-k8s.io, kind: Cluster, data: true, finalizer: true}
installs:
  - {projects: [cluster-api, capi], groups: cluster.x-k8s.io}
