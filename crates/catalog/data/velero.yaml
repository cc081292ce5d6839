# Velero
version: 1
kinds:
  - {group: velero.io, kind: "*", complete: true}
  - group: velero.io
    kind: [BackupStorageLocation, VolumeSnapshotLocation]
    refers:
      - {kind: Secret, field: spec.credential, effect: the location is unavailable}
  - group: velero.io
    kind: Schedule
    unless: object.spec.paused
    refers:
      - {kind: velero.io/BackupStorageLocation, field: spec.template.storageLocation, effect: every backup fails ("FailedValidation")}
      - {kind: velero.io/VolumeSnapshotLocation, field: spec.template.volumeSnapshotLocations, unless: object.spec.template.snapshotVolumes == false, effect: every backup fails ("FailedValidation")}
      # Velero writes the kind in lower case.
      - {kind: ConfigMap, field: spec.template.resourcePolicy.name, effect: every backup fails ("FailedValidation")}
  - group: velero.io
    kind: [Backup, Restore]
    mentions:
      - {kind: velero.io/BackupStorageLocation, field: spec.storageLocation}
      - {kind: velero.io/Schedule, field: spec.scheduleName}
      - {kind: ConfigMap, field: spec.resourceModifier|resourcePolicy.name}
