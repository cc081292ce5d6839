# Storage operators with few facts
version: 1
kinds:
  - {group: cdi.kubevirt.io, kind: DataVolume, data: true, creates: [{kind: PersistentVolumeClaim}]}
  - {group: kubevirt.io, kind: VirtualMachine, creates: [{kind: PersistentVolumeClaim, field: spec.dataVolumeTemplates.metadata.name}]}
  - {group: minio.min.io, kind: Tenant, data: true}
  - {group: zfs.openebs.io, kind: ZFSVolume, data: true}
