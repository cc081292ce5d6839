# Facts that fluxlint cannot derive from the manifests.
externals:
  # The cert-manager chart installs these CRDs. Declaring them lets the check run offline.
  runtimeCRDs:
    - group: cert-manager.io
      providedBy: HelmRelease/cert-manager/cert-manager
