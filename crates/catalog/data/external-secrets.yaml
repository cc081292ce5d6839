# External Secrets Operator. Paths are in github.com/external-secrets/external-secrets.
version: 1
kinds:
  - {group: external-secrets.io, kind: "*", complete: true}
  - {group: generators.external-secrets.io, kind: "*", complete: true}
  - group: external-secrets.io
    kind: ExternalSecret
    creates:
      - kind: Secret
        field: spec
        name: &name "{self.target.name|metadata.name}"
        unless: &no-secret self.target.manifest.kind != 'Secret'
        # pkg/controllers/externalsecret/externalsecret_controller.go
        fails:
          - &merge {when: self.target.creationPolicy == 'Merge', because: "it has `creationPolicy: Merge`"}
          - &none {when: self.target.creationPolicy == 'None', because: "it has `creationPolicy: None`"}
          - &unwatched {without: external-secrets/namespace, because: External Secrets does not watch its namespace}
          - &cluster-store
            when: self.secretStoreRef.kind == 'ClusterSecretStore'
            without: external-secrets/cluster-stores
            because: External Secrets runs without support for ClusterSecretStores
        annotationsFrom: metadata.annotations
        # The keys of a template replace the fetched keys, except with `mergePolicy: Merge`.
        keysFrom: &keys >-
          [self.?target.?template.orValue({})].map(template, [template.?data.orValue({}).map(key, key)].map(own,
            size(template.?templateFrom.orValue([])) > 0 || own.exists(key, key.contains('{{')) ? dyn(null)
            : size(own) > 0 && template.?mergePolicy.orValue('') != 'Merge' ? dyn(own)
            : size(self.?dataFrom.orValue([])) > 0 ? dyn(null)
            : dyn(self.?data.orValue([]).map(item, item.secretKey) + own))[0])[0]
      - kind: ConfigMap
        field: spec
        name: *name
        when: &config-map self.target.manifest.kind == 'ConfigMap'
        fails:
          - *merge
          - *none
          - *unwatched
          - *cluster-store
          # pkg/controllers/externalsecret/externalsecret_controller_manifest.go
          - &generic {without: external-secrets/generic-targets, because: External Secrets writes only Secrets by default}
        annotationsFrom: metadata.annotations
        keysFrom: *keys
    merges:
      - {kind: Secret, field: spec, name: *name, when: &merged self.target.creationPolicy == 'Merge', keysFrom: *keys}
    # A single missing store or generator fails the whole ExternalSecret.
    needs:
      - kind: &store-kinds [external-secrets.io/SecretStore, external-secrets.io/ClusterSecretStore]
        field: spec.secretStoreRef
        when: >-
          object.spec.data.exists(item, !has(item.sourceRef) || size(item.sourceRef) == 0)
          || object.spec.dataFrom.exists(item, !has(item.sourceRef) || size(item.sourceRef) == 0)
          || !has(object.spec.data) && !has(object.spec.dataFrom)
        effect: &unwritten no Secret is written ("could not get secret data from provider")
      - {kind: *store-kinds, field: spec.data|dataFrom.sourceRef.storeRef, effect: *unwritten}
      - {kind: generators.external-secrets.io/Password, field: spec.data|dataFrom.sourceRef.generatorRef, effect: *unwritten}
      - {kind: ConfigMap, field: spec.target.template.templateFrom.configMap, effect: no Secret is written}
      - {kind: Secret, field: spec.target.template.templateFrom.secret, effect: no Secret is written}
  - group: external-secrets.io
    kind: ClusterExternalSecret
    creates:
      - kind: Secret
        field: spec.externalSecretSpec
        name: &shared-name "{self.target.name|spec.externalSecretName|metadata.name}"
        namespace: &selected {names: spec.namespaces, selectors: spec.namespaceSelector|namespaceSelectors}
        unless: *no-secret
        fails:
          - *merge
          - *none
          - &shared {without: external-secrets/cluster-secrets, because: External Secrets runs without support for ClusterExternalSecrets}
        keysFrom: *keys
      - {kind: ConfigMap, field: spec.externalSecretSpec, name: *shared-name, namespace: *selected, when: *config-map, keysFrom: *keys,
         fails: [*merge, *none, *shared, *generic]}
    merges:
      - {kind: Secret, field: spec.externalSecretSpec, name: *shared-name, namespace: *selected, when: *merged, keysFrom: *keys}
    needs:
      - kind: *store-kinds
        field: [spec.externalSecretSpec.secretStoreRef, spec.externalSecretSpec.data|dataFrom.sourceRef.storeRef]
        effect: *unwritten
      - {kind: generators.external-secrets.io/Password, field: spec.externalSecretSpec.data|dataFrom.sourceRef.generatorRef, effect: *unwritten}
  - group: external-secrets.io
    kind: [ExternalSecret, ClusterExternalSecret]
    unless: object.spec.target.creationPolicy != 'Owner' || object.spec.externalSecretSpec.target.creationPolicy != 'Owner'
    deletesCreated: true
    ownsCreated: true
  # pkg/controllers/externalsecret/externalsecret_controller_template.go: each refresh replaces all data.
  - group: external-secrets.io
    kind: [ExternalSecret, ClusterExternalSecret]
    unless: >-
      [object.spec.?externalSecretSpec.orValue(object.spec)].exists(spec,
        !(spec.target.creationPolicy in ['Orphan', 'Owner']) || spec.refreshPolicy == 'CreatedOnce' || string(spec.refreshInterval).matches('^[0hms]+$'))
    writes: "*"
    exclusive: ConfigMap
  # `shouldRefresh` in externalsecret_controller.go. In some releases before v1, an edit overrides an interval of 0.
  - group: external-secrets.io
    kind: ExternalSecret
    when: object.spec.refreshPolicy == 'CreatedOnce'
    readsOnce:
      fields: &contents [spec.target.template.data, spec.target.template.templateFrom, spec.data, spec.dataFrom]
      because: its `refreshPolicy` is `CreatedOnce`
      help: &refresh "set `refreshPolicy: OnChange`, or delete the Secret after the merge; either renews generated values too"
  - group: external-secrets.io
    kind: ExternalSecret
    when: object.apiVersion.endsWith('/v1') && string(object.spec.refreshInterval).matches('^[0hms]+$')
    unless: object.spec.refreshPolicy != 'Periodic'
    readsOnce: {fields: *contents, because: its `refreshInterval` is 0, help: *refresh}
  - {group: external-secrets.io, kind: ExternalSecret, when: object.spec.target.creationPolicy == 'Orphan', leavesCreated: true}

  # Without a namespace, a ClusterSecretStore reads from that of each ExternalSecret.
  - group: external-secrets.io
    kind: [SecretStore, ClusterSecretStore]
    needs:
      - kind: Secret
        field: spec.provider.**
        when: has(self.key) && (object.kind == 'SecretStore' || has(self.namespace))
        unless: self.type == 'ConfigMap' || key == 'credConfig'
        effect: &unready the store is not ready ("InvalidProviderConfig")
    refers:
      - {kind: ConfigMap, field: spec.provider.**.caProvider, when: self.type == 'ConfigMap', effect: *unready}
      - {kind: ConfigMap, field: spec.provider.**.credConfig, effect: *unready}
      - {kind: ServiceAccount, field: [spec.provider.**.serviceAccountRef, spec.provider.kubernetes.auth.serviceAccount], effect: *unready}
  - group: external-secrets.io
    kind: ClusterSecretStore
    allows:
      names: spec.conditions.namespaces
      patterns: spec.conditions.namespaceRegexes
      selectors: spec.conditions.namespaceSelector

  - group: external-secrets.io
    kind: PushSecret
    # With the Kubernetes provider, it copies a Secret to another namespace.
    mayCreate:
      - {kind: Secret, field: spec.data.match.remoteRef.remoteKey, namespace: "*"}
    refers:
      - {kind: *store-kinds, field: spec.secretStoreRefs, effect: &unpushed nothing is pushed}
      - {kind: Secret, field: spec.selector.secret, effect: *unpushed}
      - {kind: generators.external-secrets.io/Password, field: spec.selector.generatorRef, effect: *unpushed}

conventions:
  - {kind: external-secrets.io/SecretStore, mappings: storeRef}
controllers:
  # cmd/controller/root.go, and deploy/charts/external-secrets/templates/deployment.yaml
  - name: External Secrets
    images: external-secrets/external-secrets
    charts: external-secrets
    otherCommands: [certcontroller, webhook]
    unknown: size(self.values.extraArgs) > 0 || self.values.createOperator == false
    features:
      - name: external-secrets/generic-targets
        flags: unsafe-allow-generic-targets
        values: genericTargets.enabled
        help: "set `genericTargets.enabled: true` in the values of External Secrets (flag `--unsafe-allow-generic-targets`)"
      - name: external-secrets/cluster-stores
        default: true
        flags: enable-cluster-store-reconciler
        values: processClusterStore
        help: "set `processClusterStore: true` and `scopedRBAC: false` in the values of External Secrets"
      - name: external-secrets/cluster-secrets
        default: true
        flags: enable-cluster-external-secret-reconciler
        values: processClusterExternalSecret
        help: "set `processClusterExternalSecret: true` and `scopedRBAC: false` in the values of External Secrets"
      - name: external-secrets/namespace
        namespaces: "[has(self.values) ? self.values.scopedNamespace : self.flags.namespace]"
        help: remove `scopedNamespace` and `scopedRBAC` from the values of External Secrets (flag `--namespace`)
