# Deleted objects, by what becomes of their external resource
data:
  - {apiVersion: rds.aws.m.upbound.io/v1beta1, kind: Cluster, spec: {}}
  - {apiVersion: s3.aws.m.upbound.io/v1beta1, kind: Bucket, spec: {deletionPolicy: Orphan}}
  - {apiVersion: mysql.sql.crossplane.io/v1alpha1, kind: Database, spec: {}}
  - {apiVersion: cloud.example.org/v1, kind: Volume, spec: {forProvider: {}}}
  - {apiVersion: tf.upbound.io/v1beta1, kind: Workspace, spec: {}}
  - {apiVersion: dynamodb.services.k8s.aws/v1alpha1, kind: Table, namespace: &s3 {metadata: {annotations: {s3.services.k8s.aws/deletion-policy: retain}}}}
  - {apiVersion: s3.services.k8s.aws/v1alpha1, kind: Bucket, metadata: {annotations: {services.k8s.aws/deletion-policy: delete}}, namespace: *s3, controller: retain}
  - {apiVersion: spanner.cnrm.cloud.google.com/v1beta1, kind: SpannerInstance, namespace: {metadata: &abandon {annotations: {cnrm.cloud.google.com/deletion-policy: abandon}}}}
  - {apiVersion: resources.azure.com/v1api20200601, kind: ResourceGroup}
  - {apiVersion: dbforpostgresql.azure.com/v1api20221201, kind: FlexibleServer, metadata: {annotations: {serviceoperator.azure.com/reconcile-policy: detach}}}
  - {apiVersion: infra.contrib.fluxcd.io/v1alpha2, kind: Terraform, spec: {destroyResourcesOnDeletion: true}}
  - {apiVersion: app.terraform.io/v1alpha2, kind: Module, spec: {destroyOnDeletion: true}}
  - {apiVersion: tf.galleybytes.com/v1beta1, kind: Terraform, spec: {}}
  - {apiVersion: snapshot.storage.k8s.io/v1, kind: VolumeSnapshotContent, spec: {deletionPolicy: Delete}}
  - {apiVersion: appconfiguration.azure.upbound.io/v1beta1, kind: Configuration, spec: {}}
  - {apiVersion: sqs.aws.upbound.io/v1beta1, kind: Queue, spec: {}}
retained:
  - {apiVersion: sql.gcp.upbound.io/v1beta1, kind: DatabaseInstance, spec: {deletionPolicy: Orphan, managementPolicies: ["*"]}}
  - {apiVersion: rds.aws.m.upbound.io/v1beta1, kind: Cluster, spec: {managementPolicies: [Observe, Create, Update]}}
  - {apiVersion: s3.services.k8s.aws/v1alpha1, kind: Bucket, metadata: {annotations: {services.k8s.aws/deletion-policy: retain}}}
  - {apiVersion: s3.services.k8s.aws/v1alpha1, kind: Bucket, metadata: {annotations: {services.k8s.aws/read-only: "True"}}}
  - {apiVersion: s3.services.k8s.aws/v1alpha1, kind: Bucket, namespace: *s3, controller: delete}
  - {apiVersion: s3.services.k8s.aws/v1alpha1, kind: Bucket, controller: retain}
  - {apiVersion: sql.cnrm.cloud.google.com/v1beta1, kind: SQLInstance, metadata: *abandon}
  - {apiVersion: storage.azure.com/v1api20230101, kind: StorageAccount, namespace: {metadata: {annotations: {serviceoperator.azure.com/reconcile-policy: skip}}}}
  - {apiVersion: infra.contrib.fluxcd.io/v1alpha2, kind: Terraform, spec: {}}
  - {apiVersion: app.terraform.io/v1alpha2, kind: Workspace, spec: {deletionPolicy: soft}}
  - {apiVersion: pulumi.com/v1, kind: Stack, spec: {}}
  - {apiVersion: snapshot.storage.k8s.io/v1, kind: VolumeSnapshotContent, spec: {deletionPolicy: Retain}}
settings:
  - {apiVersion: s3.aws.upbound.io/v1beta1, kind: BucketPolicy, spec: {}}
  - {apiVersion: eks.aws.upbound.io/v1beta1, kind: NodeGroup, spec: {forProvider: {diskSize: 50}}}
  - {apiVersion: ec2.services.k8s.aws/v1alpha1, kind: RouteTable}
  - {apiVersion: compute.cnrm.cloud.google.com/v1beta1, kind: ComputeBackendBucket}
  - {apiVersion: compute.gcp.upbound.io/v1beta1, kind: AttachedDisk, spec: {}}
  - {apiVersion: batch.aws.upbound.io/v1beta1, kind: JobQueue, spec: {}}
unknown:
  - {apiVersion: ec2.services.k8s.aws/v1alpha1, kind: VPC}
  - {apiVersion: iam.cnrm.cloud.google.com/v1beta1, kind: IAMServiceAccount}
no family:
  - {apiVersion: aws.m.upbound.io/v1beta1, kind: ClusterProviderConfig}
  - {apiVersion: pkg.crossplane.io/v1, kind: Function}
  - {apiVersion: core.cnrm.cloud.google.com/v1beta1, kind: ConfigConnectorContext}
  - {apiVersion: karpenter.azure.com/v1beta1, kind: AKSNodeClass}
  - {apiVersion: source.toolkit.fluxcd.io/v1, kind: Bucket}
