# Sealed Secrets. Paths are in github.com/bitnami-labs/sealed-secrets.
version: 1
kinds:
  # pkg/apis/sealedsecrets/v1alpha1/sealedsecret_expansion.go
  - group: bitnami.com
    kind: SealedSecret
    complete: true
    creates:
      # The controller overwrites the name in `spec.template.metadata`. The deprecated `spec.data` encrypts the keys too.
      - kind: Secret
        keysFrom: >-
          type(object.spec.?data.orValue(null)) == string ? dyn(null)
          : dyn(object.spec.?encryptedData.orValue({}).map(key, key) + object.spec.?template.?data.orValue({}).map(key, key))
        fails:
          - {without: sealed-secrets/namespace, because: Sealed Secrets does not watch its namespace}
  - group: bitnami.com
    kind: SealedSecret
    when: &unowned object.spec.template.metadata.annotations['sealedsecrets.bitnami.com/skip-set-owner-references'] == 'true'
    leavesCreated: true
  - {group: bitnami.com, kind: SealedSecret, unless: *unowned, deletesCreated: true}
  # pkg/controller/controller.go
  - group: bitnami.com
    kind: SealedSecret
    unless: object.spec.template.metadata.annotations['sealedsecrets.bitnami.com/patch'] == 'true'
    writes: "*"
installs:
  - {projects: sealed-secrets, groups: bitnami.com}
addsKeys: sealedsecrets.bitnami.com/patch
controllers:
  - name: Sealed Secrets
    images: sealed-secrets-controller
    charts: sealed-secrets
    features:
      # pkg/controller/main.go: a list of additional namespaces ends the watch of all others.
      - name: sealed-secrets/namespace
        namespaces: >-
          self.flags[?'additional-namespaces'].orValue('') != '' ? self.flags['additional-namespaces'].split(',') + [ns]
          : size(self.?values.?additionalNamespaces.orValue([])) > 0 ? self.values.additionalNamespaces + [ns]
          : self.flags['all-namespaces'] == 'false' ? [ns] : []
        help: add the namespace to `additionalNamespaces` in the values of Sealed Secrets (flag `--additional-namespaces`)
