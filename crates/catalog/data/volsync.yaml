# VolSync. Paths are in github.com/backube/volsync.
version: 1
kinds:
  - {group: volsync.backube, kind: "*", complete: true}
  - group: volsync.backube
    kind: [ReplicationDestination, ReplicationSource]
    unless: object.spec.paused
    refers:
      - {kind: PersistentVolumeClaim, field: [spec.sourcePVC, spec.*.destinationPVC], effect: &idle nothing is replicated}
      - {kind: Secret, field: spec.restic.repository, keys: [RESTIC_REPOSITORY, RESTIC_PASSWORD], effect: *idle}
      - {kind: Secret, field: spec.rclone.rcloneConfig, keys: rclone.conf, effect: *idle}
      - {kind: Secret, field: spec.kopia.repository, effect: *idle}
      # internal/controller/mover/rsynctls/mover.go, and rsync/mover.go
      - {kind: Secret, field: spec.rsyncTLS.keySecret, keys: psk.txt, effect: *idle}
      - {kind: Secret, field: spec.rsync.sshKeys, when: &source object.kind == 'ReplicationSource', keys: [source, source.pub, destination.pub], effect: *idle}
      - {kind: Secret, field: spec.rsync.sshKeys, unless: *source, keys: [destination, destination.pub, source.pub], effect: *idle}
      - {kind: Secret, field: spec.*.customCA, name: "{self.secretName}", effect: *idle}
      - {kind: ConfigMap, field: spec.*.customCA, name: "{self.configMapName}", effect: *idle}
      - {kind: ServiceAccount, field: spec.*.moverServiceAccount, effect: *idle}
      - {kind: storage.k8s.io/StorageClass, field: spec.*.cacheStorageClassName|configStorageClassName, effect: *idle}
      - kind: storage.k8s.io/StorageClass
        field: spec.*
        name: "{self.storageClassName}"
        unless: has(self.destinationPVC) || has(object.spec.sourcePVC) && self.copyMethod in ['Direct', 'None']
        effect: *idle
      - {kind: snapshot.storage.k8s.io/VolumeSnapshotClass, field: spec.*, name: "{self.volumeSnapshotClassName}", when: self.copyMethod == 'Snapshot', effect: *idle}
  - group: volsync.backube
    kind: ReplicationDestination
    mayCreate:
      - {kind: [PersistentVolumeClaim, snapshot.storage.k8s.io/VolumeSnapshot], name: "volsync-{metadata.name}-*"}
      - {kind: [Secret, Service], field: spec.rsync|rsyncTLS, name: "volsync-rsync-*-{metadata.name}"}
  # Its volume is a copy that is restored from a backup repository.
  - {group: volsync.backube, kind: ReplicationDestination, when: has(object.spec.restic) || has(object.spec.kopia) || has(object.spec.rclone), describesStorage: true}
  - group: volsync.backube
    kind: ReplicationSource
    describesStorage: true
    mayCreate:
      - {kind: [Secret, Service], field: spec.syncthing, name: "volsync-{metadata.name}*"}
      - {kind: Secret, field: spec.rsync, name: "volsync-rsync-*-{metadata.name}"}
      - {kind: Secret, field: spec.rsyncTLS, name: "volsync-rsync-tls-{metadata.name}", unless: has(self.keySecret)}
  # internal/controller/volumepopulator_controller.go
  - group: ""
    kind: PersistentVolumeClaim
    refers:
      - field: spec.dataSourceRef
        when: self.apiGroup == 'volsync.backube'
        unless: object.spec.volumeName != ''
        once: true
        effect: a new claim stays Pending ("Unable to populate volume"); one that is already bound keeps working
        fails:
          # internal/controller/volumehandler/volumehandler.go
          - when: target.spec.exists(mover, target.spec[mover].copyMethod in ['Direct', 'None'])
            because: takes no snapshot to fill the claim from
            help: "set `copyMethod: Snapshot` in the ReplicationDestination"
