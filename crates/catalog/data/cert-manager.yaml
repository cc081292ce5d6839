# cert-manager and trust-manager
version: 1
kinds:
  - {group: cert-manager.io, kind: "*", complete: true}
  - {group: acme.cert-manager.io, kind: "*", complete: true}
  - group: cert-manager.io
    kind: Certificate
    creates:
      - kind: Secret
        field: spec.secretName
        keysFrom: >-
          ['tls.crt', 'tls.key', 'ca.crt']
          + (object.spec.?keystores.?jks.?create.orValue(false) ? ['keystore.jks', 'truststore.jks'] : [])
          + (object.spec.?keystores.?pkcs12.?create.orValue(false) ? ['keystore.p12', 'truststore.p12'] : [])
          + object.spec.?additionalOutputFormats.orValue([]).map(format, format.type == 'DER' ? 'key.der' : 'tls-combined.pem')
    needs:
      - {kind: [cert-manager.io/Issuer, cert-manager.io/ClusterIssuer], field: spec.issuerRef, role: issuer}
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

  # cert-manager creates a Certificate for each TLS Secret of an annotated object.
  - group: networking.k8s.io
    kind: Ingress
    when: &annotated >-
      'cert-manager.io/cluster-issuer' in object.metadata.annotations || 'cert-manager.io/issuer' in object.metadata.annotations
      || object.metadata.annotations['kubernetes.io/tls-acme'] == 'true'
    creates: &certificates
      - kind: Secret
        field: [spec.tls.secretName, spec.listeners.tls.certificateRefs.name]
        annotationsFrom: metadata.annotations[cert-manager.io/secret-template]
    refers: &issuers
      - kind: cert-manager.io/ClusterIssuer
        field: metadata.annotations[cert-manager.io/cluster-issuer]
        when: &has-tls object.spec.tls.exists(tls, tls.secretName != '') || object.spec.listeners.exists(it, size(it.tls.certificateRefs) > 0)
        role: issuer
      - kind: cert-manager.io/Issuer
        field: metadata.annotations[cert-manager.io/issuer]
        when: *has-tls
        unless: >-
          'cert-manager.io/cluster-issuer' in object.metadata.annotations
          || object.metadata.annotations['cert-manager.io/issuer-kind'] != 'Issuer'
          || object.metadata.annotations['cert-manager.io/issuer-group'] != 'cert-manager.io'
        role: issuer
      - kind: cert-manager.io/ClusterIssuer
        field: metadata.annotations[cert-manager.io/issuer]
        when: *has-tls
        unless: >-
          object.metadata.annotations[?'cert-manager.io/issuer-kind'].orValue('') != 'ClusterIssuer'
          || object.metadata.annotations['cert-manager.io/issuer-group'] != 'cert-manager.io'
        role: issuer
  - {group: gateway.networking.k8s.io, kind: [Gateway, ListenerSet], when: *annotated, creates: *certificates, refers: *issuers}
  - {group: gateway.networking.x-k8s.io, kind: XListenerSet, when: *annotated, creates: *certificates, refers: *issuers}
  - group: admissionregistration.k8s.io
    kind: [MutatingWebhookConfiguration, ValidatingWebhookConfiguration]
    mentions: &injected
      - {kind: cert-manager.io/Certificate, field: "metadata.annotations[cert-manager.io/inject-ca-from]"}
  - {group: apiregistration.k8s.io, kind: APIService, mentions: *injected}
  - {group: apiextensions.k8s.io, kind: CustomResourceDefinition, mentions: *injected}
  # Gardener's certificate controller does the same.
  - {group: networking.k8s.io, kind: Ingress, when: &gardener "'cert.gardener.cloud/purpose' in object.metadata.annotations", mayCreate: *certificates}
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
