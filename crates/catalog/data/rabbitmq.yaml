# RabbitMQ cluster and topology operators
version: 1
kinds:
  - {group: rabbitmq.com, kind: "*", deletesCreated: true, exclusive: Service}
  - {group: rabbitmq.com, kind: [Exchange, Queue, RabbitmqCluster, User, Vhost], finalizer: true}
  - {group: rabbitmq.com, kind: [Queue, RabbitmqCluster, Vhost], data: true}
  - {group: rabbitmq.com, kind: [Exchange, Queue], immutable: [spec.name, spec.type, spec.vhost]}
  - group: rabbitmq.com
    kind: RabbitmqCluster
    growing: spec.persistence.storage
    creates:
      - {kind: Secret, name: "{metadata.name}-default-user"}
      - {kind: Service, name: ["{metadata.name}", "{metadata.name}-nodes"]}
    refers:
      - {kind: Secret, field: [spec.tls.caSecretName|secretName, spec.secretBackend.externalSecret], effect: the cluster does not start}
      - {kind: storage.k8s.io/StorageClass, field: spec.persistence.storageClassName, effect: its claims stay Pending}
  - group: rabbitmq.com
    kind: "*"
    refers:
      - {kind: rabbitmq.com/RabbitmqCluster, field: spec.rabbitmqClusterReference, effect: &idle it is never reconciled}
      - {kind: rabbitmq.com/User, field: spec.userReference, effect: *idle}
      - {kind: Secret, field: [spec.importCredentialsSecret|upstreamSecret|uriSecret, spec.rabbitmqClusterReference.connectionSecret], effect: *idle}
  - {group: rabbitmq.com, kind: User, creates: [{kind: Secret, name: "{metadata.name}-user-credentials"}]}
