# VolSync
version: 1
kinds:
  - {group: volsync.backube, kind: "*", complete: true}
  - {group: volsync.backube, kind: ReplicationSource, describesStorage: true}
