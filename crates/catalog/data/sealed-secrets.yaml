# Sealed Secrets
version: 1
kinds:
  - group: bitnami.com
    kind: SealedSecret
    complete: true
    deletesCreated: true
    creates:
      # The controller overwrites the name in `spec.template.metadata`.
      - kind: Secret
        keysFrom: object.spec.?encryptedData.orValue({}).map(key, key) + object.spec.?template.?data.orValue({}).map(key, key)
installs:
  - {projects: sealed-secrets, groups: bitnami.com}
addsKeys: sealedsecrets.bitnami.com/patch
