# What External Secrets refuses. Paths are in github.com/external-secrets/external-secrets.
version: 1
kinds:
  # apis/externalsecrets/v1/externalsecret_validator.go
  - group: external-secrets.io
    kind: [ExternalSecret, ClusterExternalSecret]
    validation:
      controller: External Secrets
      effect: the webhook of External Secrets denies the ExternalSecret, so its Secret is not written
      refuses:
        - name: no-data
          field: [spec, spec.externalSecretSpec]
          when: "!has(self.data) && !has(self.dataFrom) && !has(self.externalSecretSpec)"
          versions: ">=0.9.12"
          problem: fetches nothing ("either data or dataFrom should be specified")
          help: add `data` or `dataFrom`
        - name: deletion-policy
          field: [spec.target, spec.externalSecretSpec.target]
          when: >-
            self.deletionPolicy == 'Delete' && self.creationPolicy in ['CreateOrMerge', 'Merge', 'None']
            || self.deletionPolicy == 'Merge' && self.creationPolicy == 'None'
          problem: has a `deletionPolicy` that its `creationPolicy` does not allow
          help: "set `deletionPolicy: Retain` or `creationPolicy: Owner`"
        - name: data-source
          field: [spec.dataFrom, spec.externalSecretSpec.dataFrom]
          when: >-
            has(self.extract) ? has(self.find) || has(self.?sourceRef.generatorRef)
            : has(self.find) ? has(self.?sourceRef.generatorRef) : size(self.?sourceRef.orValue({})) == 0
          versions: ">=0.9.20"
          problem: does not have exactly one of `extract`, `find` and a generator
          help: give each source its own item, with its `rewrite` in the same item
        - name: duplicate-key
          field: [spec.data.secretKey, spec.externalSecretSpec.data.secretKey]
          each: duplicate
          when: object.spec.?externalSecretSpec.orValue(object.spec).?target.?deletionPolicy.orValue('Retain') == 'Retain'
          versions: ">=0.9.12"
          problem: occurs twice ("duplicate secretKey found")
          help: rename or remove one of the items

  # runtime/template/v2/template.go. `dataFrom` can yield any key, unless its last `rewrite` gives all keys a prefix.
  - group: external-secrets.io
    kind: [ExternalSecret, ClusterExternalSecret]
    when: >-
      object.spec.?externalSecretSpec.orValue(object.spec).?dataFrom.orValue([]).all(it,
      it.rewrite[size(it.rewrite) - 1].regexp.source in ['(.*)', '^(.*)$'])
    validation:
      controller: External Secrets
      effect: the template fails ("map has no entry for key"), so the Secret is not written
      refuses:
        - name: unfetched-key
          field: [spec.target.template.data.*, spec.target.template.metadata.annotations|labels.*, spec.externalSecretSpec.target.template.data.*]
          each: templateKey
          when: >-
            [object.spec.?externalSecretSpec.orValue(object.spec)].all(spec, !spec.?data.orValue([]).exists(it, it.secretKey == self)
            && !spec.?dataFrom.orValue([]).exists(it, self.startsWith(it.rewrite[size(it.rewrite) - 1].regexp.target.split('$')[0])))
          versions: ">=0.9.20"
          problem: it does not fetch
          help: correct the name, or add an item with that `secretKey` to `data`
