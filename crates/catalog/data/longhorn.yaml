# Longhorn
version: 1
kinds:
  - {group: longhorn.io, kind: Volume, data: true}
