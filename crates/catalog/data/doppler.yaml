# Doppler secrets operator
version: 1
kinds:
  - group: secrets.doppler.com
    kind: DopplerSecret
    writes: "*"
    creates:
      - {kind: Secret, field: spec.managedSecret}
