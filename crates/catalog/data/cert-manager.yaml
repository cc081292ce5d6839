# cert-manager and trust-manager. Paths are in github.com/cert-manager/cert-manager.
version: 1
kinds:
  - {group: cert-manager.io, kind: "*", complete: true}
  - {group: acme.cert-manager.io, kind: "*", complete: true}
  - group: cert-manager.io
    kind: Certificate
    # pkg/controller/certificates/issuing/internal/secret.go: it applies only its own keys, and by default sets no owner.
    writes: [tls.crt, tls.key]
    leavesCreated: true
    creates:
      - kind: Secret
        field: spec.secretName
        fails:
          - &unwatched {without: cert-manager/namespace, because: cert-manager does not watch its namespace}
        keysFrom: >-
          ['tls.crt', 'tls.key', 'ca.crt']
          + (object.spec.?keystores.?jks.?create.orValue(false) ? ['keystore.jks', 'truststore.jks'] : [])
          + (object.spec.?keystores.?pkcs12.?create.orValue(false) ? ['keystore.p12', 'truststore.p12'] : [])
          + object.spec.?additionalOutputFormats.orValue([]).map(format, format.type == 'DER' ? 'key.der' : 'tls-combined.pem')
    needs:
      - kind: [cert-manager.io/Issuer, cert-manager.io/ClusterIssuer]
        field: spec.issuerRef
        role: issuer
        # pkg/controller/certificaterequests/acme/acme.go returns no CA, and secret.go writes these keys only with one.
        omits: &authority
          - keys: [ca.crt, truststore.jks, truststore.p12]
            when: has(target.spec.acme)
            because: an ACME issuer returns no CA certificate
            help: use the system's trust store or a trust-manager Bundle instead; `tls.crt` has the chain
      - kind: Secret
        field: spec.keystores.jks|pkcs12.passwordSecretRef
        when: object.spec.keystores.exists(store, object.spec.keystores[store].create && object.spec.keystores[store].passwordSecretRef == self)
        effect: the certificate is never stored
  - group: cert-manager.io
    kind: [Issuer, ClusterIssuer]
    needs:
      - {kind: Secret, field: spec.ca.secretName, keys: [tls.crt, tls.key], effect: &unready the issuer is not ready}
      - {kind: Secret, field: spec.vault|venafi.**, when: key.endsWith('Ref') && has(self.key) || key == 'credentialsRef', effect: *unready}
      - {kind: Secret, field: spec.acme.externalAccountBinding.keySecretRef, effect: *unready}
      # Of several solvers, only the one that matches a certificate is used.
      - kind: Secret
        field: spec.acme.solvers.**
        when: has(self.key) && size(object.spec.acme.solvers) == 1
        effect: &unsolved its challenges stay pending
    refers:
      - {kind: Secret, field: spec.acme.solvers.**, when: has(self.key) && size(object.spec.acme.solvers) > 1, effect: *unsolved}
      - {kind: Secret, field: spec.acme.privateKeySecretRef, when: object.spec.acme.disableAccountKeyGeneration, effect: *unready}
      - {kind: ServiceAccount, field: spec.vault|acme.**.serviceAccountRef, effect: the issuer cannot authenticate}
      - kind: gateway.networking.k8s.io/Gateway
        field: spec.acme.solvers.http01.gatewayHTTPRoute.parentRefs
        # Without a namespace, it is that of each Certificate.
        when: has(self.namespace) || object.kind == 'Issuer'
        severity: warning
        effect: *unsolved
    mayCreate:
      - {kind: Secret, field: spec.acme.privateKeySecretRef, unless: object.spec.acme.disableAccountKeyGeneration}

  # cert-manager creates a Certificate for each TLS Secret of an annotated object: pkg/controller/certificate-shim/sync.go.
  - group: networking.k8s.io
    kind: Ingress
    when: &annotated >-
      'cert-manager.io/cluster-issuer' in object.metadata.annotations || 'cert-manager.io/issuer' in object.metadata.annotations
      || object.metadata.annotations['kubernetes.io/tls-acme'] == 'true'
    leavesCreated: true
    creates:
      - kind: Secret
        field: spec.tls
        name: "{self.secretName}"
        keys: &tls [ca.crt, tls.crt, tls.key]
        annotationsFrom: &template metadata.annotations[cert-manager.io/secret-template]
        fails:
          - when: "!has(self.hosts) || self.hosts == null || size(self.hosts) == 0"
            because: cert-manager skips a TLS entry without `hosts` ("Skipped a TLS block")
            help: list the names of the certificate under `hosts`
          - when: object.spec.tls.exists(one, size(object.spec.tls.filter(other, other.?secretName.orValue('') == one.secretName)) > 1)
            because: cert-manager ignores an Ingress that repeats a `secretName` ("must only appear in a single TLS entry")
            help: merge the entries with the same `secretName`
          - &ambiguous
            when: >-
              'cert-manager.io/cluster-issuer' in object.metadata.annotations
              && ['issuer', 'issuer-kind', 'issuer-group'].exists(name, 'cert-manager.io/' + name in object.metadata.annotations)
            because: its annotations name the issuer in two ways ("Could not determine issuer")
            help: keep `cert-manager.io/cluster-issuer`, and remove the annotations `issuer`, `issuer-kind` and `issuer-group`
          - when: "!('cert-manager.io/cluster-issuer' in object.metadata.annotations || 'cert-manager.io/issuer' in object.metadata.annotations)"
            without: cert-manager/default-issuer
            because: it names no issuer, and cert-manager has no default ("failed to determine issuer name")
            help: add the annotation `cert-manager.io/cluster-issuer`
          - *unwatched
    refers: &issuers
      - kind: cert-manager.io/ClusterIssuer
        field: metadata.annotations[cert-manager.io/cluster-issuer]
        when: &has-tls object.spec.tls.exists(tls, tls.secretName != '') || object.spec.listeners.exists(it, size(it.tls.certificateRefs) > 0)
        role: issuer
        omits: *authority
      - kind: cert-manager.io/Issuer
        field: metadata.annotations[cert-manager.io/issuer]
        when: *has-tls
        unless: >-
          'cert-manager.io/cluster-issuer' in object.metadata.annotations
          || object.metadata.annotations['cert-manager.io/issuer-kind'] != 'Issuer'
          || object.metadata.annotations['cert-manager.io/issuer-group'] != 'cert-manager.io'
        role: issuer
        omits: *authority
      - kind: cert-manager.io/ClusterIssuer
        field: metadata.annotations[cert-manager.io/issuer]
        when: *has-tls
        unless: >-
          object.metadata.annotations[?'cert-manager.io/issuer-kind'].orValue('') != 'ClusterIssuer'
          || object.metadata.annotations['cert-manager.io/issuer-group'] != 'cert-manager.io'
        role: issuer
        omits: *authority
  - group: gateway.networking.k8s.io
    kind: [Gateway, ListenerSet]
    when: *annotated
    leavesCreated: true
    refers: *issuers
    creates: &listeners
      - kind: Secret
        field: spec.listeners.tls.certificateRefs
        keys: *tls
        annotationsFrom: *template
        fails:
          - when: self.namespace != ns
            because: cert-manager skips a listener whose Secret is in another namespace
            help: add a Certificate in the Secret's namespace
          - when: object.spec.listeners.all(it, it.?hostname.orValue('') == '' || !(self in it.?tls.?certificateRefs.orValue([])))
            because: cert-manager skips a listener without `hostname` ("the hostname cannot be empty")
            help: set the listener's `hostname`, or add a Certificate for the Secret
          - when: >-
              object.spec.listeners.all(it, !(self in it.?tls.?certificateRefs.orValue([]))
              || object.metadata.annotations['cert-manager.io/ignore-tls-listeners'].split(',').exists(name, name.trim() == it.name))
            because: the annotation `cert-manager.io/ignore-tls-listeners` names the listener
            help: remove the listener from the annotation, or add a Certificate for the Secret
          - when: "!('cert-manager.io/cluster-issuer' in object.metadata.annotations || 'cert-manager.io/issuer' in object.metadata.annotations)"
            because: cert-manager reads `kubernetes.io/tls-acme` only on an Ingress
            help: add the annotation `cert-manager.io/cluster-issuer`
          - *ambiguous
          - {without: cert-manager/gateway-api, because: cert-manager runs without Gateway API support}
          - {when: object.kind == 'ListenerSet', without: cert-manager/listener-sets, because: cert-manager runs without ListenerSet support}
          - *unwatched
  - {group: gateway.networking.x-k8s.io, kind: XListenerSet, when: *annotated, leavesCreated: true, creates: *listeners, refers: *issuers}
  - group: admissionregistration.k8s.io
    kind: [MutatingWebhookConfiguration, ValidatingWebhookConfiguration]
    mentions: &injected
      - {kind: cert-manager.io/Certificate, field: "metadata.annotations[cert-manager.io/inject-ca-from]"}
  - {group: apiregistration.k8s.io, kind: APIService, mentions: *injected}
  - {group: apiextensions.k8s.io, kind: CustomResourceDefinition, mentions: *injected}
  # Gardener's certificate controller does the same.
  - group: networking.k8s.io
    kind: Ingress
    when: &gardener "'cert.gardener.cloud/purpose' in object.metadata.annotations"
    mayCreate: &certificates
      - {kind: Secret, field: [spec.tls.secretName, spec.listeners.tls.certificateRefs.name]}
  - {group: gateway.networking.k8s.io, kind: Gateway, when: *gardener, mayCreate: *certificates}

  - group: trust.cert-manager.io
    kind: Bundle
    clusterScoped: true
    complete: true
    # The namespace selector is assumed to match.
    creates:
      - kind: ConfigMap
        field: spec.target.configMap
        name: "{metadata.name}"
        namespace: "*"
        keysFrom: &bundle-keys >-
          [self.key] + object.spec.target.?additionalFormats.orValue({}).map(format, object.spec.target.additionalFormats[format].key)
      - {kind: Secret, field: spec.target.secret, name: "{metadata.name}", namespace: "*", keysFrom: *bundle-keys}
    refers:
      - {kind: Secret, field: spec.sources.secret, effect: &unsynced the bundle is not synchronised}
      - {kind: ConfigMap, field: spec.sources.configMap, effect: *unsynced}

conventions:
  - {kind: cert-manager.io/Issuer, names: cert-manager.io/issuer, mappings: issuerRef}
  - {kind: cert-manager.io/ClusterIssuer, names: cert-manager.io/cluster-issuer}
installs:
  - {projects: trust-manager, groups: trust.cert-manager.io}
controllers:
  - name: cert-manager
    images: cert-manager-controller
    charts: cert-manager
    configMap: cert-manager
    fileFlag: config
    # cmd/controller/app/options/options.go
    features:
      - name: cert-manager/gateway-api
        # Earlier releases have only a feature gate.
        versions: ">=1.15"
        flags: enable-gateway-api
        file: [enableGatewayAPI, gatewayAPI.enabled]
        values: [config.enableGatewayAPI, config.gatewayAPI.enabled]
        when: self.flags.controllers.contains('gateway-shim')
        help: "set `config.enableGatewayAPI: true` in cert-manager's values (flag `--enable-gateway-api`)"
      - name: cert-manager/listener-sets
        versions: ">=1.21"
        flags: enable-gateway-api-listenerset
        file: [enableGatewayAPIListenerSet, gatewayAPI.enableListenerSet]
        values: [config.enableGatewayAPIListenerSet, config.gatewayAPI.enableListenerSet]
        help: pass `--enable-gateway-api-listenerset` and `--feature-gates=ListenerSets=true` to cert-manager
      - name: cert-manager/default-issuer
        flags: default-issuer-name
        file: ingressShimConfig.defaultIssuerName
        values: [ingressShim.defaultIssuerName, config.ingressShimConfig.defaultIssuerName, controller.extraArgs]
        help: set `ingressShim.defaultIssuerName` in cert-manager's values (flag `--default-issuer-name`)
      - {name: cert-manager/namespace, namespaces: "[self.flags.namespace]", help: remove the flag `--namespace` of cert-manager}
    group: gateway.networking.k8s.io
    when: >-
      self.args.exists(arg, arg in ['--enable-gateway-api', '--enable-gateway-api=true'])
      || self.config['config.yaml'].matches('(?m)^enableGatewayAPI: true|^gatewayAPI:\\n( .*\\n)*  enabled: true')
      || self.values.config.enableGatewayAPI || self.values.config.gatewayAPI.enabled
    releases:
      - {versions: ">=1.18", requires: {v1: [Gateway, HTTPRoute]}, effect: "its Gateway controllers cannot start, and certificates are not issued"}
      - versions: ">=1.21"
        when: >-
          (self.config['config.yaml'].matches('enable(GatewayAPI)?ListenerSet: true') && self.config['config.yaml'].contains('ListenerSets: true'))
          || (self.values.config.enableGatewayAPIListenerSet || self.values.config.gatewayAPI.enableListenerSet) && self.values.config.featureGates.ListenerSets
        requires: {v1: ListenerSet}
        effect: it exits at startup ("the Gateway API ListenerSet CRD do not seem to be present")
