# Network plugins, and the platforms with few facts
version: 1
platforms:
  - name: Calico
    files: [projectcalico/calico, docs.tigera.io/calico/charts, "cni: calico"]
    provides:
      - groups: projectcalico.org
        kinds: [BGPConfiguration, BGPFilter, BGPPeer, FelixConfiguration, GlobalNetworkPolicy, GlobalNetworkSet, HostEndpoint, IPPool,
          IPReservation, KubeControllersConfiguration, NetworkPolicy, NetworkSet, Tier]
      - {kind: Namespace, names: [calico-apiserver, calico-system]}
  - name: Antrea
    provides:
      - {groups: antrea.io, kinds: [ClusterGroup, ClusterNetworkPolicy, Egress, ExternalIPPool, Group, NetworkPolicy, Tier]}
  - name: OVN-Kubernetes
    provides:
      - {groups: ovn.org, kinds: [AdminPolicyBasedExternalRoute, EgressFirewall, EgressIP, EgressQoS, EgressService, UserDefinedNetwork]}
  - name: kubeadm
    files: [kubeadm init, kubeadm.k8s.io/]
    provides:
      - {kind: ServiceAccount, namespace: kube-system, names: [coredns, kube-proxy]}
      - {kind: ConfigMap, namespace: kube-system, names: [coredns, kube-proxy, kubeadm-config, kubelet-config]}
  - name: DigitalOcean
    files: [digitalocean_kubernetes_cluster, doctl kubernetes]
    labels: [doks.digitalocean.com/, service.beta.kubernetes.io/do-loadbalancer]
    provides:
      - {kind: storage.k8s.io/StorageClass, names: [do-block-storage, "do-block-storage-*"]}
    bundles:
      - {groups: snapshot.storage.k8s.io, kinds: [VolumeSnapshot, VolumeSnapshotClass, VolumeSnapshotContent]}
  - name: Hetzner Cloud
    files: hcloud_server
    labels: load-balancer.hetzner.cloud/
    provides:
      - {kind: storage.k8s.io/StorageClass, names: hcloud-volumes}
  - name: Linode
    files: linode_lke_cluster
    provides:
      - {kind: storage.k8s.io/StorageClass, names: [linode-block-storage, linode-block-storage-retain]}
  - name: MicroK8s
    files: [microk8s enable, install microk8s]
    provides:
      - {kind: storage.k8s.io/StorageClass, names: microk8s-hostpath}
  - name: OKE
    files: oci_containerengine_cluster
    labels: oci.oraclecloud.com/
    provides:
      - {kind: storage.k8s.io/StorageClass, names: oci-bv}
installs:
  - {projects: [calico, tigera-operator], groups: projectcalico.org}
  - {projects: tigera-operator, namespaces: [calico-apiserver, calico-system]}
