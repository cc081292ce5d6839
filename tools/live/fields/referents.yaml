# Objects that a field can name. A case has those whose name it mentions.
- {kind: Namespace, name: NAMESPACE-other}
- {kind: Secret, name: basic-auth, stringData: {username: test-reader, password: test-password}}
- {kind: Secret, name: only-user, stringData: {username: test-reader}}
- {kind: Secret, name: only-token, stringData: {token: test-token-value}}
- {kind: Secret, name: access-keys, stringData: {accesskey: test-access-key, secretkey: test-secret-key}}
- kind: Secret
  name: docker-config
  type: kubernetes.io/dockerconfigjson
  stringData: {.dockerconfigjson: '{"auths": {"registry.test": {"username": "test-reader", "password": "test-password"}}}'}
- {kind: ConfigMap, name: variables, data: {COLOR: green}}
- {kind: ConfigMap, name: chart-values, data: {values.yaml: "color: green", color: green}}
- {kind: ServiceAccount, name: powerless}
- {kind: ServiceAccount, name: deployer}
- kind: RoleBinding
  name: deployer
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
  subjects: [{kind: ServiceAccount, name: deployer, namespace: NAMESPACE}]
- {kind: GitRepository, name: sibling, spec: {interval: 1h, url: "https://git.test/shop", ref: {branch: main}}}
- kind: Kustomization
  name: sibling
  spec: {interval: 1h, prune: true, path: ./extra, targetNamespace: NAMESPACE, sourceRef: {kind: GitRepository, name: sibling}}
- kind: HelmRelease
  name: sibling
  spec: {interval: 1h, chart: {spec: {chart: ./charts/web, sourceRef: {kind: GitRepository, name: sibling}}}}
