# Object bucket provisioners, such as Rook and NooBaa
version: 1
kinds:
  - group: objectbucket.io
    kind: ObjectBucketClaim
    data: true
    deletesCreated: true
    finalizer: true
    exclusive: [ConfigMap, Secret]
    creates:
      - {kind: [Secret, ConfigMap]}
    refers:
      - {kind: storage.k8s.io/StorageClass, field: spec.storageClassName, effect: no bucket is provisioned}
preexisting:
  - {kind: storage.k8s.io/StorageClass, names: [noobaa.noobaa.io, openshift-storage.noobaa.io]}
installs:
  - {projects: [rook-ceph, noobaa], groups: objectbucket.io}
