# Traefik
version: 1
kinds:
  - {group: traefik.io, kind: "*", complete: true}
  - {group: traefik.containo.us, kind: "*", complete: true}
  - {group: hub.traefik.io, kind: "*", complete: true}
