# MetalLB
version: 1
kinds:
  - {group: metallb.io, kind: "*", complete: true}
