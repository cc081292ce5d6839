# Dragonfly operator
version: 1
kinds:
  - group: dragonflydb.io
    kind: Dragonfly
    data: true
    deletesCreated: true
    exclusive: Service
    creates:
      - {kind: Service, name: "{spec.serviceSpec.name|metadata.name}"}
    mayCreate:
      - {kind: apps/StatefulSet}
    refers:
      - {kind: Secret, field: [spec.aclFromSecret, spec.authentication.clientCaCertSecret|passwordFromSecret, spec.tlsSecretRef.name], effect: its pods cannot start}
      - {kind: ConfigMap, field: spec.customLivenessProbeConfigMap|customReadinessProbeConfigMap|customStartupProbeConfigMap, effect: its pods cannot start}
      - {kind: ServiceAccount, field: spec.serviceAccountName, effect: the API server rejects its pods}
      - {kind: PersistentVolumeClaim, field: spec.snapshot.existingPersistentVolumeClaimName, effect: its pods stay Pending}
      - {kind: storage.k8s.io/StorageClass, field: spec.*.persistentVolumeClaimSpec.storageClassName, effect: its claims stay Pending}
installs:
  - {projects: dragonfly, groups: dragonflydb.io}
