# Google Kubernetes Engine
version: 1
kinds:
  - group: networking.gke.io
    kind: [GCPBackendPolicy, GCPGatewayPolicy, HealthCheckPolicy]
    refers:
      - {kind: [Service, gateway.networking.k8s.io/Gateway], field: spec.targetRef, unless: kind == 'ServiceImport', severity: warning, effect: the policy is not applied}
      - {kind: Secret, field: spec.default.iap.oauth2ClientSecret, effect: the policy is not applied}
  - {group: networking.gke.io, kind: [FrontendConfig, ManagedCertificate], complete: true}
  - group: cloud.google.com
    kind: BackendConfig
    complete: true
    refers:
      - {kind: Secret, field: [spec.iap.oauthclientCredentials.secretName, spec.cdn.signedUrlKeys.secretName], effect: the load balancer is not updated}
  - group: networking.k8s.io
    kind: Ingress
    refers:
      - {kind: networking.gke.io/FrontendConfig, field: "metadata.annotations[networking.gke.io/v1beta1.FrontendConfig]", effect: the load balancer is not updated}
      - {kind: networking.gke.io/ManagedCertificate, field: "metadata.annotations[networking.gke.io/managed-certificates]", unless: "self.contains(',')", effect: the load balancer has no certificate}
platforms:
  - name: GKE
    files: [google_container_cluster, terraform-google-modules/kubernetes-engine, gcloud container clusters]
    labels: [iam.gke.io/, networking.gke.io/, cloud.google.com/, pd.csi.storage.gke.io, filestore.csi.storage.gke.io]
    provides:
      - groups: gke.io
        kinds: [AllowlistSynchronizer, FQDNNetworkPolicy, FrontendConfig, GCPBackendPolicy, GCPGatewayPolicy, GKENetworkParamSet,
          HealthCheckPolicy, ManagedCertificate, MultiClusterIngress, MultiClusterService, Network, NetworkLogging, ServiceAttachment, ServiceExport]
      # This includes the groups of Config Connector, which is an add-on.
      - {groups: cloud.google.com, kinds: [BackendConfig, ComputeClass]}
      - {groups: monitoring.googleapis.com, kinds: [ClusterNodeMonitoring, ClusterPodMonitoring, ClusterRules, GlobalRules, OperatorConfig, PodMonitoring, Rules]}
      - {kind: Namespace, names: [gke-gmp-system, "gke-managed-*", gmp-public, gmp-system]}
      - {kind: storage.k8s.io/StorageClass, names: [enterprise-rwx, enterprise-multishare-rwx, premium-rwo, premium-rwx, standard-rwo, standard-rwx, zonal-rwx]}
      - {kind: networking.k8s.io/IngressClass, names: [gce, gce-internal]}
      - {kind: gateway.networking.k8s.io/GatewayClass, names: "gke-*"}
      - {kind: rbac.authorization.k8s.io/ClusterRole, names: "gce:*"}
    bundles:
      - {groups: snapshot.storage.k8s.io, kinds: [VolumeSnapshot, VolumeSnapshotClass, VolumeSnapshotContent]}
      - {kind: ServiceAccount, namespace: kube-system, names: [kube-dns, metadata-proxy]}
    addOns:
      - {groups: gateway.networking.k8s.io, kinds: [BackendTLSPolicy, GRPCRoute, Gateway, GatewayClass, HTTPRoute, ReferenceGrant]}
      - {groups: autoscaling.k8s.io, kinds: VerticalPodAutoscaler}
      - {groups: secrets-store.csi.x-k8s.io, kinds: SecretProviderClass}
