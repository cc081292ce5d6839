# Reflector and kubernetes-replicator. The copies that they push are in runtime.yaml and src/copies.rs.
version: 1
kinds:
  - group: ""
    kind: Secret
    refers:
      - kind: Secret
        field: &original metadata.annotations[reflector.v1.k8s.emberstack.com/reflects|replicator.v1.mittwald.de/replicate-from]
        effect: the copy stays empty
        fails: &refusals
          - when: >-
              key.startsWith('reflector.')
              && string(target.metadata.?annotations[?'reflector.v1.k8s.emberstack.com/reflection-allowed'].orValue('')).lowerAscii() != 'true'
            because: lacks the annotation `reflection-allowed`
  - {group: "", kind: ConfigMap, refers: [{kind: ConfigMap, field: *original, effect: the copy stays empty, fails: *refusals}]}
addsKeys: [reflector.v1.k8s.emberstack.com/reflects, replicator.v1.mittwald.de/replicate-from]
