# NGINX Gateway Fabric
version: 1
controllers:
  - name: NGINX Gateway Fabric
    images: nginx-gateway-fabric
    charts: nginx-gateway-fabric
    group: gateway.networking.k8s.io
    releases:
      - versions: ">=1.6"
        requires: {v1: [GatewayClass, Gateway, GRPCRoute, HTTPRoute]}
        effect: &crash the controller does not start
      - {versions: ">=1.6 <2.5", requires: {v1beta1: ReferenceGrant}, effect: *crash}
      - {versions: 2.3.x, requires: {v1: BackendTLSPolicy}, effect: *crash}
      - versions: ">=1.6 <2.4"
        when: &experimental "'--gateway-api-experimental-features' in self.args || self.values.nginxGateway.gwAPIExperimentalFeatures.enable"
        requires: {v1alpha2: TLSRoute}
        effect: *crash
      - {versions: ">=1.6 <2.3", when: *experimental, requires: {v1alpha3: BackendTLSPolicy}, effect: *crash}
      - {versions: ">=2.4", reads: {v1: BackendTLSPolicy}, effect: &ignored the controller ignores these objects}
      - {versions: ">=2.5", reads: {v1: TLSRoute}, effect: *ignored}
      - {versions: ">=2.4 <2.7", when: *experimental, reads: {v1alpha2: [TCPRoute, UDPRoute]}, effect: *ignored}
