# Elastic Cloud on Kubernetes
version: 1
kinds:
  - group: elasticsearch.k8s.elastic.co
    kind: Elasticsearch
    data: true
    deletesCreated: true
    creates:
      - {kind: Service, name: "{metadata.name}-es-http"}
      - {kind: Secret, name: "{metadata.name}-es-elastic-user", keys: [elastic]}
      - {kind: Secret, name: "{metadata.name}-es-http-certs-public"}
  - group: kibana.k8s.elastic.co
    kind: Kibana
    creates:
      - {kind: Service, name: "{metadata.name}-kb-http"}
    refers:
      - {kind: elasticsearch.k8s.elastic.co/Elasticsearch, field: spec.elasticsearchRef, effect: Kibana is not deployed}
installs:
  - {projects: eck, groups: elastic.co}
