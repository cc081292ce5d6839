# Cilium
version: 1
kinds:
  - {group: cilium.io, kind: "*", complete: true}
  - group: cilium.io
    kind: [CiliumBGPClusterConfig, CiliumBGPPeerConfig, CiliumBGPPeeringPolicy, CiliumCIDRGroup, CiliumClusterwideEnvoyConfig, CiliumClusterwideNetworkPolicy]
    clusterScoped: true
  - group: cilium.io
    kind: [CiliumClusterwideNetworkPolicy, CiliumNetworkPolicy]
    data: false
    refers:
      - {kind: cilium.io/CiliumCIDRGroup, field: spec|specs.*.fromCIDRSet|toCIDRSet.cidrGroupRef, severity: warning, effect: the rule matches no address}
    # Shared policies often allow more than a cluster runs.
    mentions:
      - {kind: Service, field: spec|specs.*.toServices.k8sService, name: "{self.serviceName}", when: has(self.namespace)}
      - {kind: Secret, field: spec|specs.*.toPorts.originatingTLS|terminatingTLS.secret, when: has(self.namespace)}
      - {kind: [cilium.io/CiliumEnvoyConfig, cilium.io/CiliumClusterwideEnvoyConfig], field: spec|specs.*.toPorts.listener.envoyConfig}
  - group: cilium.io
    kind: CiliumBGPClusterConfig
    refers:
      - {kind: cilium.io/CiliumBGPPeerConfig, field: spec.bgpInstances.peers.peerConfigRef, effect: the peer is not configured ("MissingPeerConfigs")}
  - group: cilium.io
    kind: [CiliumBGPPeerConfig, CiliumBGPPeeringPolicy]
    refers:
      - {kind: Secret, field: [spec.authSecretRef, spec.virtualRouters.neighbors.authSecretRef], keys: password, effect: the BGP session has no password}
  - group: cilium.io
    kind: [CiliumClusterwideEnvoyConfig, CiliumEnvoyConfig]
    mentions:
      - {kind: Service, field: spec.backendServices|services}
  - group: cilium.io
    kind: CiliumLocalRedirectPolicy
    mentions:
      - {kind: Service, field: spec.redirectFrontend.serviceMatcher, name: "{self.serviceName}"}
  - group: gateway.networking.k8s.io
    kind: Gateway
    creates:
      - {kind: Service, name: "cilium-gateway-{metadata.name}", when: object.spec.gatewayClassName == 'cilium'}
platforms:
  - name: Cilium
    files: [cilium install, cilium upgrade, helm.cilium.io, cilium/charts, "cni: cilium"]
    provides:
      - groups: cilium.io
        kinds: [CiliumBGPAdvertisement, CiliumBGPClusterConfig, CiliumBGPNodeConfigOverride, CiliumBGPPeerConfig, CiliumBGPPeeringPolicy,
          CiliumCIDRGroup, CiliumClusterwideEnvoyConfig, CiliumClusterwideNetworkPolicy, CiliumEgressGatewayPolicy, CiliumEnvoyConfig,
          CiliumGatewayClassConfig, CiliumL2AnnouncementPolicy, CiliumLoadBalancerIPPool, CiliumLocalRedirectPolicy, CiliumNetworkPolicy,
          CiliumNodeConfig, CiliumPodIPPool]
      - {kind: ServiceAccount, namespace: kube-system, names: [cilium, cilium-envoy, cilium-operator, hubble-relay, hubble-ui]}
      - {kind: Service, namespace: kube-system, names: [hubble-metrics, hubble-peer, hubble-relay, hubble-ui]}
controllers:
  - name: Cilium
    images: [cilium/operator, cilium/operator-alibabacloud, cilium/operator-aws, cilium/operator-azure, cilium/operator-generic]
    charts: cilium
    configMap: cilium-config
    group: gateway.networking.k8s.io
    when: self.config['enable-gateway-api'] == 'true' || self.values.gatewayAPI.enabled
    releases:
      - versions: 1.15.x
        requires: {v1: [GatewayClass, Gateway, HTTPRoute], v1beta1: ReferenceGrant, v1alpha2: [GRPCRoute, TLSRoute]}
        effect: &disabled the operator does not start its Gateway controller ("Required GatewayAPI resources are not found")
      - versions: ">=1.17 <1.20"
        requires: {v1: [GatewayClass, Gateway, GRPCRoute, HTTPRoute], v1beta1: ReferenceGrant}
        effect: *disabled
      - versions: ">=1.17 <1.20"
        watches: {v1alpha2: TLSRoute}
        effect: the operator watches every version that the CRD lists, and crashes ("no matches for kind")
      - versions: ">=1.20"
        requires: {v1: [BackendTLSPolicy, GatewayClass, Gateway, GRPCRoute, HTTPRoute, ReferenceGrant, TLSRoute]}
        effect: *disabled
  # Documentation/security/policy/intro.rst and policy-creation.rst
  - name: Cilium agent
    images: [cilium/cilium, mirrored-cilium-cilium]
    charts: cilium
    configMap: cilium-config
    options:
      mode: {from: [flags.enable-policy, config.enable-policy, values.extraConfig.enable-policy, values.policyEnforcementMode]}
      audit: {from: [flags.policy-audit-mode, config.policy-audit-mode, values.extraConfig.policy-audit-mode, values.policyAuditMode]}
    features:
      - {name: network/default-deny, when: self.options.mode.lowerAscii() == 'always', help: "set `policyEnforcementMode: always`"}
      - {name: network/allow-all, when: self.options.mode.lowerAscii() == 'never' || self.options.audit == 'true', help: "set `policyAuditMode: true`"}
