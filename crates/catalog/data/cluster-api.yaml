# Cluster API
version: 1
kinds:
  - {group: cluster.x-k8s.io, kind: Cluster, data: true, finalizer: true}
  - {group: operator.cluster.x-k8s.io, kind: "*", defines: [{groups: cluster.x-k8s.io}]}
platforms:
  - name: Cluster API
    files: clusterctl init
    bundles:
      - groups: cluster.x-k8s.io
        kinds: [Cluster, ClusterClass, ClusterResourceSet, KubeadmConfigTemplate, KubeadmControlPlane, Machine, MachineDeployment,
          MachineHealthCheck, MachinePool, VCluster]
      - {kind: Namespace, names: capi-system}
installs:
  - {projects: [cluster-api, capi], groups: cluster.x-k8s.io}
