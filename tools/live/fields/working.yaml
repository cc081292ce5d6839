# Sets of Flux objects that become ready. NAMESPACE is replaced by the namespace of the case.
git-kustomization:
  - kind: GitRepository
    spec: {interval: 1h, url: "https://git.test/shop", ref: {branch: main}}
  - kind: Kustomization
    spec: {interval: 1h, timeout: 40s, prune: true, path: ./app, targetNamespace: NAMESPACE, sourceRef: {kind: GitRepository, name: app}}
private-git-kustomization:
  - kind: GitRepository
    spec: {interval: 1h, url: "https://git.test/shop", ref: {tag: 1.0.0}, secretRef: {name: basic-auth}}
  - kind: Kustomization
    spec:
      interval: 1h
      timeout: 40s
      prune: true
      path: ./app
      targetNamespace: NAMESPACE
      sourceRef: {kind: GitRepository, name: app}
      healthChecks: [{apiVersion: apps/v1, kind: Deployment, name: web, namespace: NAMESPACE}]
      postBuild: {substituteFrom: [{kind: ConfigMap, name: variables}]}
oci-kustomization:
  - kind: OCIRepository
    spec: {interval: 1h, url: "oci://registry.test/shop", ref: {tag: 1.0.0}}
  - kind: Kustomization
    spec: {interval: 1h, timeout: 40s, prune: true, wait: true, path: ./app, targetNamespace: NAMESPACE, sourceRef: {kind: OCIRepository, name: app}}
bucket-kustomization:
  - kind: Bucket
    spec: {interval: 1h, endpoint: storage.test, bucketName: shop, secretRef: {name: access-keys}}
  - kind: Kustomization
    spec: {interval: 1h, timeout: 40s, prune: true, path: ./app, targetNamespace: NAMESPACE, sourceRef: {kind: Bucket, name: app}}
repository-release:
  - kind: HelmRepository
    spec: {interval: 1h, url: "https://charts.test"}
  - kind: HelmRelease
    spec:
      interval: 1h
      timeout: 40s
      chart: {spec: {chart: web, version: 1.0.0, sourceRef: {kind: HelmRepository, name: app}}}
      valuesFrom: [{kind: ConfigMap, name: chart-values}]
registry-release:
  - kind: HelmRepository
    spec: {interval: 1h, type: oci, url: "oci://registry.test/charts"}
  - kind: HelmRelease
    spec:
      interval: 1h
      timeout: 40s
      chart: {spec: {chart: web, version: 1.x, sourceRef: {kind: HelmRepository, name: app}}}
oci-release:
  - kind: OCIRepository
    spec:
      interval: 1h
      url: oci://registry.test/charts/web
      ref: {semver: 1.x}
      layerSelector: {mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip, operation: copy}
  - kind: HelmRelease
    spec: {interval: 1h, timeout: 40s, chartRef: {kind: OCIRepository, name: app}, driftDetection: {mode: enabled}, values: {color: red}}
git-release:
  - kind: GitRepository
    spec: {interval: 1h, url: "https://git.test/shop", ref: {semver: 1.x}}
  - kind: HelmRelease
    spec:
      interval: 1h
      timeout: 40s
      chart: {spec: {chart: ./charts/web, sourceRef: {kind: GitRepository, name: app}}}
chart-release:
  - kind: HelmRepository
    spec: {interval: 1h, url: "https://charts.test", secretRef: {name: basic-auth}}
  - kind: HelmChart
    spec: {interval: 1h, chart: web, version: 1.0.0, sourceRef: {kind: HelmRepository, name: app}}
  - kind: HelmRelease
    spec: {interval: 1h, timeout: 40s, chartRef: {kind: HelmChart, name: app}}
