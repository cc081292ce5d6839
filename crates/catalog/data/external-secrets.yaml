# External Secrets Operator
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
        unless: &no-secret self.target.creationPolicy in ['Merge', 'None'] || self.target.manifest.kind != 'Secret'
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
        unless: &no-target self.target.creationPolicy in ['Merge', 'None']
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
        keysFrom: *keys
      - {kind: ConfigMap, field: spec.externalSecretSpec, name: *shared-name, namespace: *selected, when: *config-map, unless: *no-target, keysFrom: *keys}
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
