# Grafana operator
version: 1
kinds:
  - {group: grafana.integreatly.org, kind: "*", complete: true}
  - group: grafana.integreatly.org
    kind: Grafana
    unless: has(object.spec.external)
    creates:
      - {kind: Service, name: ["{metadata.name}-service", "{metadata.name}-alerting"]}
      - {kind: Secret, name: "{metadata.name}-admin-credentials", unless: object.spec.disableDefaultAdminSecret}
      - {kind: ConfigMap, name: ["{metadata.name}-ini", "{metadata.name}-plugins"]}
      - {kind: ServiceAccount, name: "{metadata.name}-sa"}
      - {kind: PersistentVolumeClaim, name: "{metadata.name}-pvc", when: has(object.spec.persistentVolumeClaim)}
    mayCreate:
      - {kind: apps/Deployment, name: "{metadata.name}-deployment"}
      - {kind: gateway.networking.k8s.io/HTTPRoute, field: spec.httpRoute, name: "{metadata.name}-httproute"}
    refers:
      - {kind: storage.k8s.io/StorageClass, field: spec.persistentVolumeClaim.spec.storageClassName, effect: its claim stays Pending}
      - {kind: gateway.networking.k8s.io/Gateway, field: spec.httpRoute.spec.parentRefs, effect: its route receives no traffic}
  - group: grafana.integreatly.org
    kind: Grafana
    refers:
      - {kind: Secret, field: [spec.external.adminPassword|adminUser|apiKey, spec.client|external.tls.certSecretRef], effect: the operator cannot log in to Grafana}
  - group: grafana.integreatly.org
    kind: [GrafanaAlertRuleGroup, GrafanaContactPoint, GrafanaDashboard, GrafanaDatasource, GrafanaFolder, GrafanaLibraryPanel]
    refers:
      - {kind: grafana.integreatly.org/GrafanaFolder, field: spec.folderRef|parentFolderRef, effect: &unsynced it is not created in Grafana}
      - {kind: ConfigMap, field: [spec.configMapRef, spec.**.configMapKeyRef], effect: *unsynced}
      - {kind: Secret, field: [spec.**.secretKeyRef, spec.urlAuthorization.basicAuth.username|password, spec.oci.pullSecretRef], effect: *unsynced}
  - group: grafana.integreatly.org
    kind: GrafanaServiceAccount
    creates:
      - {kind: Secret, field: spec.tokens.secretName}
    mayCreate:
      - {kind: Secret, field: spec.tokens, name: "{spec.instanceName}-{metadata.name}-{self.name}-*", unless: has(self.secretName)}
    refers:
      - {kind: grafana.integreatly.org/Grafana, field: spec.instanceName, effect: no token is created}
