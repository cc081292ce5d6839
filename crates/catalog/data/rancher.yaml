# k3s and RKE2
version: 1
kinds:
  - {group: helm.cattle.io, kind: HelmChart, defines: [{project: "{spec.chart|metadata.name}"}]}
platforms:
  - name: k3s
    files: [get.k3s.io, k3sup, /etc/rancher/k3s, k3s server, k3s_server, k3s_version, k3s_release_version, INSTALL_K3S, services.k3s]
    labels: [k3s.io/, svccontroller.k3s.cattle.io/]
    provides:
      - &helm {groups: helm.cattle.io, kinds: [HelmChart, HelmChartConfig]}
      - &addons {groups: k3s.cattle.io, kinds: [Addon, ETCDSnapshotFile]}
    bundles:
      - {kind: ServiceAccount, namespace: kube-system, names: coredns, component: coredns}
      - {kind: ServiceAccount, namespace: kube-system, names: metrics-server, component: metrics-server}
      - {kind: ServiceAccount, namespace: kube-system, names: local-path-provisioner-service-account, component: local-storage}
      - {kind: node.k8s.io/RuntimeClass, names: [lunatic, nvidia-experimental, slight, spin, wasmedge, wasmer, wasmtime, wws]}
    # Traefik is on by default, but so often disabled that a repository may not show it.
    addOns:
      - &traefik
        groups: [traefik.io, traefik.containo.us]
        kinds: [IngressRoute, IngressRouteTCP, IngressRouteUDP, Middleware, MiddlewareTCP, ServersTransport, ServersTransportTCP, TLSOption,
          TLSStore, TraefikService]
        component: traefik
      - {kind: Service, namespace: kube-system, names: traefik, component: traefik}
      - {kind: ServiceAccount, namespace: kube-system, names: traefik, component: traefik}
  - name: RKE2
    files: [get.rke2.io, /etc/rancher/rke2, rke2-server, rke2_version, INSTALL_RKE2]
    labels: rke2.io/
    provides:
      - *helm
      - *addons
      - {kind: Service, namespace: kube-system, names: [rke2-coredns-rke2-coredns, "rke2-ingress-nginx-controller*", rke2-metrics-server, rke2-traefik]}
    bundles:
      - {groups: snapshot.storage.k8s.io, kinds: [VolumeSnapshot, VolumeSnapshotClass, VolumeSnapshotContent], component: rke2-snapshot-controller-crd}
      - {kind: networking.k8s.io/IngressClass, names: nginx, component: rke2-ingress-nginx}
      - {kind: ServiceAccount, namespace: kube-system, names: coredns, component: rke2-coredns}
    addOns:
      - *traefik
      - {groups: k8s.cni.cncf.io, kinds: NetworkAttachmentDefinition}
