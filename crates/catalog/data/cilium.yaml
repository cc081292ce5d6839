# Cilium
version: 1
kinds:
  - {group: cilium.io, kind: "*", complete: true}
  - {group: cilium.io, kind: [CiliumClusterwideNetworkPolicy, CiliumNetworkPolicy], data: false}
installs:
  - {groups: cilium.io, platform: true}
