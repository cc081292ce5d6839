# Traefik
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
      - {kind: traefik.io/TLSOption, field: spec.tls.options, unless: self.name == 'default', effect: TLS handshakes fail ("unknown TLS options")}
      - {kind: traefik.io/IngressRoute, field: spec.parentRefs, effect: Traefik drops the route}
    # Without the Secret, Traefik serves its default certificate.
    mentions:
      - {kind: Secret, field: spec.tls.secretName}
      - {kind: traefik.io/TLSStore, field: spec.tls.store, unless: self.name == 'default'}
  - group: traefik.io
    kind: [IngressRoute, Middleware]
    refers:
      - {kind: traefik.io/Middleware, field: spec.routes|chain.middlewares, effect: Traefik drops the route ("middleware does not exist")}
      - {kind: traefik.io/ServersTransport, field: spec.routes.services, name: "{self.serversTransport}", effect: requests fail ("servers transport not found")}
      - kind: Secret
        field: [spec.basicAuth|digestAuth.secret, spec.forwardAuth.tls.caSecret|certSecret, spec.rateLimit.redis.secret, spec.rateLimit.redis.tls.caSecret|certSecret]
        effect: Traefik drops the middleware, and every route that uses it
  - group: traefik.io
    kind: IngressRouteTCP
    refers:
      - {kind: traefik.io/MiddlewareTCP, field: spec.routes.middlewares, effect: Traefik drops the route ("middleware does not exist")}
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
      - {kind: Service, field: spec.routes.services, when: kind == 'Service', effect: Traefik drops the route ("kubernetes service not found")}
  - group: traefik.containo.us
    kind: [IngressRoute, Middleware]
    refers:
      - {kind: Secret, field: spec.basicAuth|digestAuth.secret, effect: "Traefik drops the middleware, and every route that uses it"}
    mentions:
      - {kind: traefik.containo.us/Middleware, field: spec.routes|chain.middlewares}
controllers:
  - name: Traefik
    images: traefik
    charts: traefik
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
