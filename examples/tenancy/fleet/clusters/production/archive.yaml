# The chart is pinned, so a new version takes a change of this file.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: charts
  namespace: flux-system
spec:
  interval: 1m
  url: https://git.example.org/platform/charts.git
  ref:
    tag: v1.0.0
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: archive
  namespace: flux-system
spec:
  interval: 10m
  releaseName: archive
  targetNamespace: default
  chart:
    spec:
      chart: ./archive
      sourceRef:
        kind: GitRepository
        name: charts
  values:
    size: 50Gi
