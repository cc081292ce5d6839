# Mittwald kubernetes-secret-generator
version: 1
kinds:
  - group: secretgenerator.mittwald.de
    kind: [StringSecret, BasicAuth, SSHKeyPair]
    creates:
      - {kind: Secret}
addsKeys: [secret-generator.v1.mittwald.de/]
