# Object bucket provisioners, such as Rook and NooBaa
version: 1
kinds:
  - group: objectbucket.io
    kind: ObjectBucketClaim
    data: true
    deletesCreated: true
    finalizer: true
    creates:
      - {kind: [Secret, ConfigMap]}
installs:
  - {projects: [rook-ceph, noobaa], groups: objectbucket.io}
