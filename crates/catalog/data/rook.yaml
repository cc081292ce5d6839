# Rook Ceph
version: 1
kinds:
  - {group: ceph.rook.io, kind: "*", deletesCreated: true}
  - {group: ceph.rook.io, kind: [CephBlockPool, CephCluster, CephFilesystem, CephObjectStore], data: true, finalizer: true}
  - group: ceph.rook.io
    kind: CephCluster
    creates:
      - {kind: Service, name: [rook-ceph-mgr, rook-ceph-mgr-dashboard]}
      - {kind: Secret, name: [rook-ceph-mon, rook-ceph-config, rook-ceph-dashboard-password]}
      - {kind: ConfigMap, name: rook-ceph-mon-endpoints}
  - group: ceph.rook.io
    kind: CephObjectStore
    creates:
      - {kind: Service, name: "rook-ceph-rgw-{metadata.name}"}
  - group: ceph.rook.io
    kind: CephObjectStoreUser
    creates:
      - {kind: Secret, name: "rook-ceph-object-user-{spec.store}-{metadata.name}"}
