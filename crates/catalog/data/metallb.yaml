# MetalLB
version: 1
kinds:
  - {group: metallb.io, kind: "*", complete: true}
  - group: metallb.io
    kind: [BGPAdvertisement, L2Advertisement]
    refers:
      - {kind: metallb.io/IPAddressPool, field: spec.ipAddressPools, severity: warning, effect: the addresses are not announced}
      - {kind: metallb.io/BGPPeer, field: spec.peers, severity: warning, effect: the addresses are not announced to that peer}
  - group: metallb.io
    kind: BGPPeer
    refers:
      - {kind: metallb.io/BFDProfile, field: spec.bfdProfile, effect: MetalLB rejects its whole configuration}
      - kind: Secret
        field: spec.passwordSecret.name
        keys: password
        effect: MetalLB rejects its whole configuration
        fails:
          - {when: "target.kind == 'Secret' && target.?type.orValue('') != 'kubernetes.io/basic-auth'", because: is not of type `kubernetes.io/basic-auth`}
