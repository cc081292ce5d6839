# Infisical secrets operator
version: 1
kinds:
  - group: secrets.infisical.com
    kind: [InfisicalDynamicSecret, InfisicalSecret]
    creates:
      - {kind: Secret, field: spec.managedSecretReference|managedKubeSecretReferences, name: "{self.secretName}", namespace: "{self.secretNamespace}"}
      - {kind: ConfigMap, field: spec.managedKubeConfigMapReferences, name: "{self.configMapName}", namespace: "{self.configMapNamespace}"}
  - group: secrets.infisical.com
    kind: [InfisicalDynamicSecret, InfisicalPushSecret, InfisicalSecret]
    refers:
      - kind: Secret
        field: [spec.authentication.*.credentialsRef|serviceAccountSecretReference|serviceTokenSecretReference, spec.tokenSecretReference, spec.tls.caRef, spec.push.secret]
        name: "{self.secretName}"
        namespace: "{self.secretNamespace}"
        effect: nothing is synchronised
      - {kind: ServiceAccount, field: spec.authentication.kubernetesAuth.serviceAccountRef, effect: nothing is synchronised}
  - group: secrets.infisical.com
    kind: InfisicalStaticSecret
    creates:
      - {kind: [Secret, ConfigMap], field: spec.targets, when: self.kind == kind}
    refers:
      - {kind: secrets.infisical.com/InfisicalAuth, field: spec.infisicalAuthRef, effect: nothing is synchronised}
