# Crossplane
version: 1
kinds:
  # Managed resources and claims can have any group and kind.
  - group: "*"
    kind: "*"
    creates:
      - {kind: Secret, field: spec.writeConnectionSecretToRef}
  - {group: pkg.crossplane.io, kind: "*", clusterScoped: true}
  - group: pkg.crossplane.io
    kind: [Configuration, Function, Provider]
    refers:
      - {kind: pkg.crossplane.io/DeploymentRuntimeConfig, field: spec.runtimeConfigRef, effect: the package does not become healthy}
      - {kind: pkg.crossplane.io/ControllerConfig, field: spec.controllerConfigRef, effect: the package does not become healthy}
      - {kind: Secret, field: spec.packagePullSecrets, effect: the package is not pulled}
  - {group: pkg.crossplane.io, kind: Provider, defines: [{project: "{spec.package}", groups: [crossplane.io, upbound.io]}]}
  # A configuration installs the providers that it depends on.
  - {group: pkg.crossplane.io, kind: Configuration, defines: [{project: "{spec.package}"}, {groups: upbound.io}]}
  - group: apiextensions.crossplane.io
    kind: CompositeResourceDefinition
    defines:
      - {groups: "{spec.group}", kinds: ["{spec.names.kind}", "{spec.claimNames.kind}"]}
  - group: pkg.crossplane.io
    kind: DeploymentRuntimeConfig
    mayCreate:
      - {kind: ServiceAccount, field: spec.serviceAccountTemplate.metadata.name, namespace: "*"}
  - {group: apiextensions.crossplane.io, kind: [CompositeResourceDefinition, Composition], describesStorage: true}
preexisting:
  - {kind: pkg.crossplane.io/DeploymentRuntimeConfig, names: default}
  - {kind: rbac.authorization.k8s.io/ClusterRole, names: "crossplane:*"}
installs:
  - {projects: crossplane, groups: upbound.io}
  - {projects: provider-terraform, groups: [tf.upbound.io, tf.m.upbound.io]}
