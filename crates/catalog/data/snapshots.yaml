# The CSI snapshot controller
version: 1
kinds:
  - {group: snapshot.storage.k8s.io, kind: "*", complete: true}
  - {group: groupsnapshot.storage.k8s.io, kind: "*", complete: true}
  - {group: snapshot.storage.k8s.io, kind: [VolumeSnapshot, VolumeSnapshotContent], data: true}
installs:
  - {projects: [snapshot-controller, external-snapshotter], groups: snapshot.storage.k8s.io}
