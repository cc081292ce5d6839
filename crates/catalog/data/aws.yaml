# Controllers for AWS
version: 1
kinds:
  - {group: elbv2.k8s.aws, kind: TargetGroupBinding, finalizer: true, immutable: [spec.targetGroupARN, spec.targetType]}
  - {group: karpenter.k8s.aws, kind: EC2NodeClass, finalizer: true}
  - group: elbv2.k8s.aws
    kind: TargetGroupBinding
    refers:
      - {kind: Service, field: spec.serviceRef, effect: no target is registered}
  - group: karpenter.sh
    kind: NodePool
    clusterScoped: true
    mentions:
      - {kind: karpenter.k8s.aws/EC2NodeClass, field: spec.template.spec.nodeClassRef}
installs:
  - {projects: aws-load-balancer-controller, groups: elbv2.k8s.aws}
platforms:
  - name: EKS
    files: [aws_eks_cluster, terraform-aws-modules/eks, eksctl.io/v1, eksctl create, "aws eks "]
    labels: [eks.amazonaws.com/, ebs.csi.eks.amazonaws.com]
    provides:
      - {groups: eks.amazonaws.com, kinds: [IngressClassParams, NodeClass, NodeDiagnostic, TargetGroupBinding]}
      - {groups: k8s.amazonaws.com, kinds: ENIConfig}
      - {groups: vpcresources.k8s.aws, kinds: [CNINode, SecurityGroupPolicy]}
      - {groups: networking.k8s.aws, kinds: [ApplicationNetworkPolicy, ClusterNetworkPolicy, PolicyEndpoint]}
      - {kind: ServiceAccount, namespace: kube-system, names: [aws-cloud-provider, aws-node]}
      - {kind: ConfigMap, namespace: kube-system, names: [amazon-vpc-cni, aws-auth]}
      - {kind: storage.k8s.io/StorageClass, names: gp2}
      - {kind: rbac.authorization.k8s.io/ClusterRole, names: "eks:*"}
    bundles:
      - {kind: ServiceAccount, namespace: kube-system, names: [coredns, kube-proxy]}
    addOns:
      # Auto Mode.
      - {groups: karpenter.sh, kinds: [NodeClaim, NodePool]}
      - {groups: snapshot.storage.k8s.io, kinds: [VolumeSnapshot, VolumeSnapshotClass, VolumeSnapshotContent]}
      - {kind: ServiceAccount, namespace: kube-system, names: [ebs-csi-controller-sa, ebs-csi-node-sa, efs-csi-controller-sa, efs-csi-node-sa]}
      - {kind: Namespace, names: [amazon-cloudwatch, amazon-guardduty]}
