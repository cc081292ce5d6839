# The Gateway API
version: 1
kinds:
  - group: gateway.networking.k8s.io
    kind: [GRPCRoute, HTTPRoute, TCPRoute, TLSRoute, UDPRoute]
    data: false
    refers:
      - kind: gateway.networking.k8s.io/Gateway
        field: spec.parentRefs
        key: "{self.sectionName|self.port}"
        role: parent
        effect: the route receives no traffic from it
      - kind: Service
        field: spec.rules.backendRefs
        key: "{self.port}"
        unless: self.weight == 0 || kind in ['ServiceImport', 'TraefikService']
        role: backend
        effect: requests for this backend fail
      - kind: Service
        field: spec.rules.**.requestMirror|externalAuth.backendRef
        grant: true
        effect: the filter does not work
      - field: spec.rules.**.extensionRef
        effect: requests that match the rule fail
  - group: gateway.networking.k8s.io
    kind: [Gateway, ListenerSet]
    refers: &listeners
      - kind: gateway.networking.k8s.io/GatewayClass
        field: spec.gatewayClassName
        effect: no controller accepts the Gateway
      - kind: Secret
        field: [spec.listeners.tls.certificateRefs, spec.tls.backend.clientCertificateRef, spec.backendTLS.clientCertificateRef]
        unless: object.spec.listeners.exists(it, it.tls.mode == 'Passthrough' && self in it.tls.certificateRefs)
        grant: true
        effect: the listener is not programmed ("InvalidCertificateRef")
      - kind: [ConfigMap, Secret]
        field: [spec.tls.frontend.**.caCertificateRefs, spec.listeners.tls.frontendValidation.caCertificateRefs]
        grant: true
        effect: the listener is not programmed ("InvalidCACertificateRef")
      - {field: spec.infrastructure.parametersRef, effect: the Gateway is not accepted ("InvalidParameters")}
      - {kind: gateway.networking.k8s.io/Gateway, field: spec.parentRef, effect: its listeners are not programmed}
  - {group: gateway.networking.k8s.io, kind: ListenerSet, complete: true}
  - {group: gateway.networking.x-k8s.io, kind: XListenerSet, complete: true, refers: *listeners}
  - group: gateway.networking.k8s.io
    kind: GatewayClass
    refers:
      - {field: spec.parametersRef, effect: the class is not accepted ("InvalidParameters")}
  - group: gateway.networking.k8s.io
    kind: BackendTLSPolicy
    refers:
      - {kind: Service, field: spec.targetRefs, severity: warning, effect: the policy has no effect}
      - {kind: [ConfigMap, Secret], field: spec.validation.caCertificateRefs, keys: ca.crt, effect: connections to the backend fail}
  - group: gateway.networking.k8s.io
    kind: ReferenceGrant
    mentions:
      - {field: spec.to}

preexisting:
  - {kind: gateway.networking.k8s.io/GatewayClass, names: [azure-alb-external, cilium, traefik]}
conventions:
  - {kind: gateway.networking.k8s.io/Gateway, lists: parentRefs}
  - {kind: gateway.networking.k8s.io/GatewayClass, names: gatewayClassName}
installs:
  - {projects: [gateway-api, envoy-gateway, gateway-helm, gateway-crds-helm, envoyproxy, traefik], groups: gateway.networking.k8s.io}
