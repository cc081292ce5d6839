# Traefik. Paths are below pkg/provider/kubernetes in github.com/traefik/traefik.
version: 1
kinds:
  - {group: traefik.io, kind: "*", complete: true}
  - {group: traefik.containo.us, kind: "*", complete: true}
  - {group: hub.traefik.io, kind: "*", complete: true}
  - group: traefik.io
    kind: [IngressRoute, IngressRouteTCP, IngressRouteUDP, Middleware, TraefikService]
    refers:
      - kind: [Service, traefik.io/TraefikService]
        field: [spec.routes|weighted|highestRandomWeight.services, spec.mirroring, spec.mirroring.mirrors, spec.errors.service]
        effect: Traefik drops the route ("kubernetes service not found" or "service port not found")
        fails:
          - when: >-
              target.spec.?type.orValue('') != 'ExternalName'
              && !target.spec.ports.exists(port, string(port.port) == string(self.port) || port.?name.orValue('') == string(self.port))
            because: does not have that port
          # crd/kubernetes_http.go, kubernetes_tcp.go and kubernetes_udp.go
          - &foreign
            when: self.namespace != ns && self.namespace != ''
            without: traefik/cross-namespace
            because: Traefik does not allow from another namespace
            effect: Traefik drops the route
            help: move both into one namespace
          - &alias
            when: target.spec.type == 'ExternalName'
            without: traefik/external-names
            effect: Traefik drops the route
            because: Traefik refuses for its type ("externalName services not allowed")
      - {kind: traefik.io/TLSOption, field: spec.tls.options, unless: self.name == 'default', effect: TLS handshakes fail ("unknown TLS options"), fails: [*foreign]}
      - {kind: traefik.io/IngressRoute, field: spec.parentRefs, effect: Traefik drops the route, fails: [*foreign]}
    # Without the Secret, Traefik serves its default certificate.
    mentions:
      - {kind: Secret, field: spec.tls.secretName}
      - {kind: traefik.io/TLSStore, field: spec.tls.store, unless: self.name == 'default'}
  - group: traefik.io
    kind: [IngressRoute, Middleware]
    refers:
      - {kind: traefik.io/Middleware, field: spec.routes.middlewares, effect: &dropped Traefik drops the route ("middleware does not exist"), fails: [*foreign]}
      # Older releases let a chain cross namespaces.
      - {kind: traefik.io/Middleware, field: spec.chain.middlewares, effect: *dropped}
      - kind: &middlewares [traefik.io/Middleware, traefik.containo.us/Middleware]
        field: spec.routes.middlewares.name
        joined: &provider "@kubernetescrd"
        effect: *dropped
        fails:
          - without: traefik/cross-namespace
            because: Traefik does not allow with the suffix `@kubernetescrd`
            effect: Traefik drops the route
            help: use the plain name of a Middleware in the route's namespace
      - {kind: traefik.io/ServersTransport, field: spec.routes.services, name: "{self.serversTransport}", effect: requests fail ("servers transport not found")}
      - kind: Secret
        field: [spec.basicAuth|digestAuth.secret, spec.forwardAuth.tls.caSecret|certSecret, spec.rateLimit.redis.secret, spec.rateLimit.redis.tls.caSecret|certSecret]
        effect: Traefik drops the middleware, and every route that uses it
  - group: traefik.io
    kind: IngressRouteTCP
    refers:
      - {kind: traefik.io/MiddlewareTCP, field: spec.routes.middlewares, effect: *dropped, fails: [*foreign]}
      - {kind: traefik.io/ServersTransportTCP, field: spec.routes.services, name: "{self.serversTransport}", effect: connections fail}
  - group: traefik.io
    kind: [ServersTransport, ServersTransportTCP, TLSOption]
    refers:
      - {kind: Secret, field: [spec.**.certificatesSecrets|rootCAsSecrets, spec.**.rootCAs.secret, spec.clientAuth.secretNames], effect: the certificate is not loaded}
      - {kind: ConfigMap, field: spec.**.rootCAs.configMap, effect: the certificate is not loaded}
  - group: traefik.io
    kind: TLSStore
    refers:
      - {kind: Secret, field: spec.certificates|defaultCertificate.secretName, keys: [tls.crt, tls.key], effect: Traefik serves a self-signed certificate}
  # Traefik 2.10 and later resolve these in either API group.
  - group: traefik.containo.us
    kind: [IngressRoute, IngressRouteTCP, IngressRouteUDP]
    refers:
      - {kind: Service, field: spec.routes.services, when: kind == 'Service', effect: Traefik drops the route ("kubernetes service not found"),
         fails: [*foreign, *alias]}
  - group: traefik.containo.us
    kind: [IngressRoute, Middleware]
    refers:
      - {kind: Secret, field: spec.basicAuth|digestAuth.secret, effect: "Traefik drops the middleware, and every route that uses it"}
    mentions:
      - {kind: traefik.containo.us/Middleware, field: spec.routes|chain.middlewares}
      - {kind: traefik.containo.us/Middleware, field: spec.routes.middlewares, when: has(self.namespace), effect: *dropped, fails: [*foreign]}

  # crd/kubernetes.go names each object `namespace-name`. Annotations may cross namespaces.
  - group: networking.k8s.io
    kind: Ingress
    when: &served object.spec.ingressClassName.contains('traefik') || object.metadata.annotations['kubernetes.io/ingress.class'].contains('traefik')
    refers:
      - {kind: *middlewares, field: &chain "metadata.annotations[traefik.ingress.kubernetes.io/router.middlewares]", joined: *provider, effect: *dropped}
      - kind: [traefik.io/TLSOption, traefik.containo.us/TLSOption]
        field: metadata.annotations[traefik.ingress.kubernetes.io/router.tls.options]
        joined: *provider
        unless: self == 'default@kubernetescrd'
        effect: TLS handshakes fail ("unknown TLS options")
    # ingress/kubernetes.go
    mentions:
      - kind: Service
        field: [spec.rules.http.paths.backend.service, spec.defaultBackend.service]
        effect: Traefik drops the route
        fails:
          - when: target.spec.type == 'ExternalName'
            without: traefik/ingress-external-names
            because: Traefik refuses for its type ("externalName services not allowed")
  # With the default class or another name, the annotation may be left from an earlier controller.
  - group: networking.k8s.io
    kind: Ingress
    refers:
      - kind: *middlewares
        field: *chain
        joined: *provider
        unless: &classified has(object.spec.ingressClassName) || 'kubernetes.io/ingress.class' in object.metadata.annotations
        severity: warning
        effect: *dropped
    mentions:
      - {kind: *middlewares, field: *chain, joined: *provider, when: *classified, unless: *served}
  - group: ""
    kind: Service
    mentions:
      - kind: [traefik.io/ServersTransport, traefik.containo.us/ServersTransport]
        field: metadata.annotations[traefik.ingress.kubernetes.io/service.serverstransport]
        joined: *provider
controllers:
  - name: Traefik
    images: traefik
    charts: traefik
    fileFlag: configfile
    files: [/etc/traefik/traefik.toml, /etc/traefik/traefik.yaml, /etc/traefik/traefik.yml, /traefik.toml, /traefik.yaml, /traefik.yml]
    # Without flags or a mounted file, the configuration is in the environment or in the image.
    unknown: "!has(self.values) && self.file == null && !self.flags.exists(flag, flag.startsWith('providers.kubernetes'))"
    features:
      - name: traefik/cross-namespace
        versions: ">=2.6"
        chartVersions: ">=11"
        flags: &cross-namespace providers.kubernetesCRD.allowCrossNamespace
        file: *cross-namespace
        values: *cross-namespace
        help: "set `providers.kubernetesCRD.allowCrossNamespace: true` in Traefik's values or flags"
      - name: traefik/external-names
        versions: ">=2.6"
        chartVersions: ">=11"
        flags: &external-names providers.kubernetesCRD.allowExternalNameServices
        file: *external-names
        values: *external-names
        help: "set `providers.kubernetesCRD.allowExternalNameServices: true` in Traefik's values or flags"
      - name: traefik/ingress-external-names
        versions: ">=2.6"
        chartVersions: ">=11"
        flags: &ingress-external-names providers.kubernetesIngress.allowExternalNameServices
        file: *ingress-external-names
        values: *ingress-external-names
        help: "set `providers.kubernetesIngress.allowExternalNameServices: true` in Traefik's values or flags"
    group: gateway.networking.k8s.io
    when: >-
      self.args.exists(arg, arg.lowerAscii() in ['--providers.kubernetesgateway', '--providers.kubernetesgateway=true'])
      || self.values.providers.kubernetesGateway.enabled
    releases:
      - versions: ">=3.0 <3.8"
        chartVersions: ">=28 <41.4"
        requires: {v1: [GatewayClass, Gateway, HTTPRoute], v1beta1: ReferenceGrant}
        effect: &stuck its Gateway provider waits for the missing kinds, and serves no route
      - {versions: ">=3.2", chartVersions: ">=33", requires: {v1: GRPCRoute}, effect: *stuck}
      - {versions: ">=3.6", chartVersions: ">=37.3", requires: {v1: BackendTLSPolicy}, effect: *stuck}
      - {versions: ">=3.7", chartVersions: ">=40", requires: {v1: TLSRoute}, effect: *stuck}
      - {versions: ">=3.8 <4", requires: {v1: [GatewayClass, Gateway, HTTPRoute, ListenerSet, ReferenceGrant, TCPRoute]}, effect: *stuck}
      - versions: ">=3.0 <3.8"
        chartVersions: ">=28 <41.4"
        when: &experimental >-
          self.args.exists(arg, arg.lowerAscii() == '--providers.kubernetesgateway.experimentalchannel=true')
          || self.values.providers.kubernetesGateway.experimentalChannel
        requires: {v1alpha2: TCPRoute}
        effect: *stuck
      - {versions: ">=3.0 <3.7", chartVersions: ">=28 <40", when: *experimental, requires: {v1alpha2: TLSRoute}, effect: *stuck}
      - {versions: ">=3.2 <3.6", chartVersions: ">=33 <37.3", when: *experimental, requires: {v1alpha3: BackendTLSPolicy}, effect: *stuck}
