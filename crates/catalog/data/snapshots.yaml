# The CSI snapshot controller
version: 1
kinds:
  - {group: snapshot.storage.k8s.io, kind: "*", complete: true}
  - {group: groupsnapshot.storage.k8s.io, kind: "*", complete: true}
  - {group: snapshot.storage.k8s.io, kind: VolumeSnapshotContent, data: true, clusterScoped: true}
  - group: snapshot.storage.k8s.io
    kind: VolumeSnapshot
    data: true
    refers:
      - {kind: snapshot.storage.k8s.io/VolumeSnapshotClass, field: spec.volumeSnapshotClassName, effect: the snapshot is not taken}
    # A snapshot outlives its source.
    mentions:
      - {kind: PersistentVolumeClaim, field: spec.source.persistentVolumeClaimName}
      - {kind: snapshot.storage.k8s.io/VolumeSnapshotContent, field: spec.source.volumeSnapshotContentName}
  - group: snapshot.storage.k8s.io
    kind: VolumeSnapshotClass
    mentions:
      - kind: Secret
        field: parameters[csi.storage.k8s.io/snapshotter-secret-name]
        namespace: "{parameters[csi.storage.k8s.io/snapshotter-secret-namespace]}"
installs:
  - {projects: [snapshot-controller, external-snapshotter, openebs, zfs-localpv, lvm-localpv], groups: snapshot.storage.k8s.io}
controllers:
  - name: snapshot-controller
    images: snapshot-controller
    group: snapshot.storage.k8s.io
    releases:
      - {versions: ">=6", requires: {v1: [VolumeSnapshot, VolumeSnapshotClass, VolumeSnapshotContent]}, effect: &crash it exits at startup ("failure to ensure CRDs exist")}
  - name: snapshot-controller
    images: snapshot-controller
    group: groupsnapshot.storage.k8s.io
    when: self.args.exists(arg, arg.contains('CSIVolumeGroupSnapshot=true'))
    releases:
      - {versions: ">=8.2 <8.4", requires: {v1beta1: &kinds [VolumeGroupSnapshot, VolumeGroupSnapshotClass, VolumeGroupSnapshotContent]}, effect: *crash}
      - {versions: ">=8.4 <8.6", requires: {v1beta2: *kinds}, effect: *crash}
      - {versions: ">=8.6", requires: {v1: *kinds}, effect: *crash}
