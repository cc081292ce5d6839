# Flux and the Flux Operator. Kustomizations, HelmReleases and ResourceSets are components, whose references are in the `link` crate.
version: 1
kinds:
  - group: kustomize.toolkit.fluxcd.io
    kind: Kustomization
    finalizer: true
    describesStorage: true
    mentions:
      - {kind: ServiceAccount, field: spec.decryption.serviceAccountName}
  - {group: helm.toolkit.fluxcd.io, kind: HelmRelease, finalizer: true, describesStorage: true}
  - {group: fluxcd.controlplane.io, kind: [FluxInstance, ResourceSet], finalizer: true, describesStorage: true}
  - {group: fluxcd.controlplane.io, kind: "*", complete: true}
  - group: fluxcd.controlplane.io
    kind: ResourceSetInputProvider
    refers:
      - {kind: Secret, field: spec.secretRef|certSecretRef, effect: the provider exports no inputs}
      - {kind: ServiceAccount, field: spec.serviceAccountName, effect: the provider exports no inputs}

  - group: source.toolkit.fluxcd.io
    kind: "*"
    needs:
      - kind: Secret
        field:
          - spec.secretRef|certSecretRef|proxySecretRef
          - spec.verify.secretRef|trustedRootSecretRef
          - spec.sts.secretRef|certSecretRef
      - {kind: ServiceAccount, field: spec.serviceAccountName}
  - {group: source.toolkit.fluxcd.io, kind: "*", unless: "kind == 'HelmRepository' && object.spec.type == 'oci'", unhealthyUntilReconciled: true}
  - group: source.toolkit.fluxcd.io
    kind: HelmChart
    unless: object.spec.suspend
    needs:
      - kind: &sources
          - source.toolkit.fluxcd.io/GitRepository
          - source.toolkit.fluxcd.io/Bucket
          - source.toolkit.fluxcd.io/ExternalArtifact
          - source.toolkit.fluxcd.io/HelmChart
          - source.toolkit.fluxcd.io/HelmRepository
          - source.toolkit.fluxcd.io/OCIRepository
        field: spec.sourceRef
        effect: the chart is never built ("failed to get source")
  - group: source.toolkit.fluxcd.io
    kind: GitRepository
    needs:
      - {kind: *sources, field: spec.include.repository, effect: the source has no artifact ("could not get resource for include")}
    refers:
      - kind: Secret
        field: spec.secretRef
        when: object.spec.url.startsWith('ssh://')
        keys: [identity, known_hosts]
        effect: the repository cannot be cloned ("invalid 'ssh' auth option")
  - group: source.extensions.fluxcd.io
    kind: ArtifactGenerator
    complete: true
    deletesCreated: true
    creates:
      - {kind: source.toolkit.fluxcd.io/ExternalArtifact, field: spec.artifacts}
    # A pattern yields one artifact per matching directory.
    mayCreate:
      - {kind: source.toolkit.fluxcd.io/ExternalArtifact, field: spec.pathPattern, name: "*"}
    needs:
      - {kind: *sources, field: spec.sources, effect: it generates no artifacts}

# `flux bootstrap` creates these, also for a repository that lacks their manifests.
preexisting:
  - {kind: kustomize.toolkit.fluxcd.io/Kustomization, names: flux-system}
  - {kind: source.toolkit.fluxcd.io/GitRepository, names: flux-system}
installs:
  - {projects: flux-operator, groups: fluxcd.controlplane.io}
addsKeys: [fluxcd.controlplane.io/copyFrom, fluxcd.controlplane.io/convertKubeConfigFrom]
