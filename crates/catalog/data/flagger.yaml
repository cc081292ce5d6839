# Flagger
version: 1
kinds:
  - group: flagger.app
    kind: Canary
    creates:
      - kind: Service
        name:
          - "{spec.service.name|spec.targetRef.name}"
          - "{spec.service.name|spec.targetRef.name}-primary"
          - "{spec.service.name|spec.targetRef.name}-canary"
