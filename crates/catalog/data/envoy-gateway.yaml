# Envoy Gateway
version: 1
kinds:
  - {group: gateway.envoyproxy.io, kind: "*", complete: true}
installs:
  - {projects: [envoy-gateway, gateway-helm, gateway-crds-helm], groups: gateway.envoyproxy.io}
