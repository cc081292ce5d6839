# Istio
version: 1
kinds:
  - {group: networking.istio.io, kind: "*", complete: true}
