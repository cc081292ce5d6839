# Envoy Gateway
version: 1
kinds:
  - {group: gateway.envoyproxy.io, kind: "*", complete: true}
  - group: gateway.envoyproxy.io
    kind: [BackendTrafficPolicy, ClientTrafficPolicy, EnvoyExtensionPolicy, EnvoyPatchPolicy, SecurityPolicy]
    refers:
      - kind: gateway.networking.k8s.io/Gateway
        field: spec.targetRef|targetRefs
        severity: warning
        effect: the policy is not applied to it
        fails:
          - {when: "!target.spec.listeners.exists(listener, listener.name == self.sectionName)", because: has no listener with that `sectionName`}
  - group: gateway.envoyproxy.io
    kind: [EnvoyExtensionPolicy, SecurityPolicy]
    refers:
      - {kind: [Service, gateway.envoyproxy.io/Backend], field: spec.**.backendRef|backendRefs, grant: true, effect: &rejected the policy is not accepted and its routes answer 500}
      - {kind: Secret, field: spec.oidc.clientSecret, keys: client-secret, grant: true, effect: *rejected}
      - {kind: Secret, field: spec.oidc.clientIDRef, keys: client-id, grant: true, effect: *rejected}
      - {kind: Secret, field: spec.basicAuth.users, keys: .htpasswd, grant: true, effect: *rejected}
      - {kind: Secret, field: [spec.apiKeyAuth.credentialRefs, spec.wasm.code.image.pullSecretRef, spec.wasm.code.*.tls.caCertificateRef], grant: true, effect: *rejected}
      - {kind: [ConfigMap, Secret], field: spec.**.valueRef, effect: *rejected}
  - group: gateway.envoyproxy.io
    kind: ClientTrafficPolicy
    refers:
      - {kind: [Secret, ConfigMap], field: [spec.tls.clientValidation.caCertificateRefs, spec.tls.clientValidation.crl.refs], grant: true, effect: the policy is not accepted}
  - group: gateway.envoyproxy.io
    kind: [BackendTrafficPolicy, HTTPRouteFilter]
    refers:
      - {kind: ConfigMap, field: spec.**.body.valueRef, effect: it is not accepted}
      - {kind: Secret, field: spec.credentialInjection.credential.valueRef, keys: credential, effect: it is not accepted}
  - group: gateway.envoyproxy.io
    kind: Backend
    refers:
      - {kind: [Secret, ConfigMap], field: spec.tls.caCertificateRefs|clientCertificateRef, effect: connections to the backend fail}
  - group: gateway.envoyproxy.io
    kind: EnvoyProxy
    # The proxies run in the namespace of the controller or of each Gateway.
    mayCreate:
      - {kind: Service, field: spec.provider.kubernetes.envoyService, namespace: "*"}
      - {kind: ServiceAccount, field: spec.provider.kubernetes.envoyServiceAccount, namespace: "*"}
      - {kind: apps/Deployment, field: spec.provider.kubernetes.envoyDeployment, namespace: "*"}
    refers:
      - {kind: Secret, field: spec.backendTLS.clientCertificateRef, effect: connections to backends have no client certificate}
      - {kind: [Service, gateway.envoyproxy.io/Backend], field: spec.telemetry.**.backendRef|backendRefs, effect: the Gateways that use it are not accepted}
installs:
  - {projects: [envoy-gateway, gateway-helm, gateway-crds-helm], groups: gateway.envoyproxy.io}
controllers:
  - name: Envoy Gateway
    images: envoyproxy/gateway
    charts: gateway-helm
    group: gateway.networking.k8s.io
    releases:
      - versions: ">=1.2"
        requires: {v1: [GatewayClass, Gateway, HTTPRoute], v1beta1: ReferenceGrant}
        effect: &crash the controller crashes at startup
      - {versions: ">=1.8.0 <1.8.4", requires: {v1: [BackendTLSPolicy, GRPCRoute, ListenerSet, TLSRoute]}, effect: *crash}
      - {versions: ">=1.2 <1.6", reads: {v1alpha2: TLSRoute, v1alpha3: BackendTLSPolicy}, effect: &ignored the controller ignores these objects}
      - {versions: 1.7.x, reads: {v1: BackendTLSPolicy, v1alpha3: TLSRoute}, effect: *ignored}
      - {versions: ">=1.2 <1.9", reads: {v1alpha2: [TCPRoute, UDPRoute]}, effect: *ignored}
      - {versions: ">=1.8.4", reads: {v1: [BackendTLSPolicy, TLSRoute]}, effect: *ignored}
      - {versions: ">=1.9", reads: {v1: [TCPRoute, UDPRoute]}, effect: *ignored}
