# Longhorn
version: 1
kinds:
  - {group: longhorn.io, kind: Volume, data: true}
  - group: longhorn.io
    kind: BackupTarget
    refers:
      - {kind: Secret, field: spec.credentialSecret, effect: the backup target is unavailable}
preexisting:
  - {kind: storage.k8s.io/StorageClass, names: [longhorn, longhorn-static]}
