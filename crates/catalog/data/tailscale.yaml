# Tailscale operator
version: 1
kinds:
  - {group: tailscale.com, kind: [Connector, ProxyGroup], clusterScoped: true, refers: [{kind: tailscale.com/ProxyClass, field: spec.proxyClass, effect: no proxy is created}]}
