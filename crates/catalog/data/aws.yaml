# Controllers for AWS
version: 1
kinds:
  - {group: elbv2.k8s.aws, kind: TargetGroupBinding, finalizer: true, immutable: [spec.targetGroupARN, spec.targetType]}
  - {group: karpenter.k8s.aws, kind: EC2NodeClass, finalizer: true}
  - {group: rds.services.k8s.aws, kind: [DBCluster, DBInstance], data: true}
  - {group: s3.services.k8s.aws, kind: Bucket, data: true}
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
