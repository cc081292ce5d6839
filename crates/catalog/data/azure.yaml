# Azure Kubernetes Service
version: 1
platforms:
  - name: AKS
    files: [azurerm_kubernetes_cluster, Azure/aks/azurerm, Microsoft.ContainerService/managedClusters, "az aks "]
    labels: [kubernetes.azure.com/, azure.workload.identity/, service.beta.kubernetes.io/azure-, disk.csi.azure.com, file.csi.azure.com]
    provides:
      - {groups: azmonitoring.coreos.com, kinds: [PodMonitor, ServiceMonitor]}
      - {groups: kubernetes.azure.com, kinds: [ClusterExternalDNS, ExternalDNS, NginxIngressController]}
      - {groups: karpenter.azure.com, kinds: AKSNodeClass}
      - {kind: Namespace, names: [aks-istio-egress, aks-istio-ingress, aks-istio-system, app-routing-system]}
      - kind: storage.k8s.io/StorageClass
        names: [azureblob-fuse-premium, azureblob-nfs-premium, azurefile, azurefile-csi, azurefile-csi-premium, azurefile-premium, managed,
          managed-csi, managed-csi-premium, managed-premium]
      - {kind: networking.k8s.io/IngressClass, names: [azure-application-gateway, webapprouting.kubernetes.azure.com]}
    bundles:
      - {groups: snapshot.storage.k8s.io, kinds: [VolumeSnapshot, VolumeSnapshotClass, VolumeSnapshotContent]}
      - {kind: ServiceAccount, namespace: kube-system, names: [coredns, kube-proxy, metrics-server]}
      - {kind: ConfigMap, namespace: kube-system, names: [coredns, coredns-custom]}
    addOns:
      - {groups: secrets-store.csi.x-k8s.io, kinds: SecretProviderClass}
      - {groups: keda.sh, kinds: [ClusterTriggerAuthentication, ScaledJob, ScaledObject, TriggerAuthentication]}
      - {groups: karpenter.sh, kinds: [NodeClaim, NodePool]}
      - {groups: aadpodidentity.k8s.io, kinds: [AzureIdentity, AzureIdentityBinding, AzurePodIdentityException]}
      - {groups: autoscaling.k8s.io, kinds: VerticalPodAutoscaler}
