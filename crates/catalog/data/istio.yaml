# Istio
version: 1
kinds:
  - {group: networking.istio.io, kind: "*", complete: true}
  - group: networking.istio.io
    kind: VirtualService
    refers:
      # A name with dots is a host name.
      - {kind: networking.istio.io/Gateway, field: spec.gateways, unless: self == 'mesh' || self.contains('.'), effect: the hosts are not served on that gateway}
      - {kind: networking.istio.io/VirtualService, field: spec.http.delegate, effect: the route is ignored}
      - {kind: Service, field: [spec.http|tcp|tls.route.destination.host, spec.http.mirror.host], unless: self.contains('.'), severity: warning, effect: requests fail with 503}
  - group: networking.istio.io
    kind: DestinationRule
    mentions:
      - {kind: Service, field: spec.host, unless: self.contains('.')}
  - group: security.istio.io
    kind: [AuthorizationPolicy, RequestAuthentication]
    refers: &targets
      - {kind: [Service, gateway.networking.k8s.io/Gateway, networking.istio.io/ServiceEntry], field: spec.targetRef|targetRefs, severity: warning, effect: the policy is not applied to it}
  - {group: extensions.istio.io, kind: WasmPlugin, complete: true, refers: *targets}
  - {group: networking.istio.io, kind: EnvoyFilter, refers: *targets}
  - {group: telemetry.istio.io, kind: Telemetry, complete: true, refers: *targets}
  - group: gateway.networking.k8s.io
    kind: Gateway
    mayCreate:
      - {kind: [Service, ServiceAccount, apps/Deployment], name: "{metadata.name}-istio", when: object.spec.gatewayClassName == 'istio'}
      - {kind: [Service, ServiceAccount, apps/Deployment], when: "object.spec.gatewayClassName in ['istio-east-west', 'istio-waypoint']"}
preexisting:
  - {kind: gateway.networking.k8s.io/GatewayClass, names: [istio, istio-east-west, istio-remote, istio-waypoint]}
controllers:
  - name: Istio
    images: [istio/pilot, istio-release/pilot]
    charts: istiod
    group: gateway.networking.k8s.io
    releases:
      - {versions: ">=1.24", reads: {v1: GRPCRoute}, effect: &ignored istiod ignores these objects}
      - {versions: ">=1.28", reads: {v1: BackendTLSPolicy}, effect: *ignored}
      - {versions: ">=1.24 <1.30", reads: {v1alpha2: TLSRoute}, effect: *ignored}
      - {versions: ">=1.30", reads: {v1: TLSRoute}, effect: *ignored}
      - {versions: ">=1.24 <1.31", reads: {v1alpha2: TCPRoute}, effect: *ignored}
      - {versions: ">=1.31", reads: {v1: TCPRoute}, effect: *ignored}
