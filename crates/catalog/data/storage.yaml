# Storage operators with few facts
version: 1
kinds:
  - {group: cdi.kubevirt.io, kind: DataVolume, data: true}
  - {group: minio.min.io, kind: Tenant, data: true}
  - {group: storage.cnrm.cloud.google.com, kind: StorageBucket, data: true}
  - {group: zfs.openebs.io, kind: ZFSVolume, data: true}
