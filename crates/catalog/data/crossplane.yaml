# Crossplane
version: 1
kinds:
  # Managed resources and claims can have any group and kind.
  - group: "*"
    kind: "*"
    creates:
      - {kind: Secret, field: spec.writeConnectionSecretToRef}
  - {group: apiextensions.crossplane.io, kind: [CompositeResourceDefinition, Composition], describesStorage: true}
  - {group: rds.aws.upbound.io, kind: [Cluster, ClusterInstance, Instance], data: true}
  - {group: s3.aws.upbound.io, kind: Bucket, data: true}
installs:
  - {projects: crossplane, groups: upbound.io}
