# Dragonfly operator
version: 1
kinds:
  - group: dragonflydb.io
    kind: Dragonfly
    data: true
    deletesCreated: true
    creates:
      - {kind: Service, name: "{spec.serviceSpec.name|metadata.name}"}
installs:
  - {projects: dragonfly, groups: dragonflydb.io}
