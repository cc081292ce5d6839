# RabbitMQ cluster and topology operators
version: 1
kinds:
  - {group: rabbitmq.com, kind: "*", deletesCreated: true}
  - {group: rabbitmq.com, kind: [Exchange, Queue, RabbitmqCluster, User, Vhost], finalizer: true}
  - {group: rabbitmq.com, kind: [Queue, RabbitmqCluster, Vhost], data: true}
  - {group: rabbitmq.com, kind: [Exchange, Queue], immutable: [spec.name, spec.type, spec.vhost]}
  - group: rabbitmq.com
    kind: RabbitmqCluster
    growing: spec.persistence.storage
    creates:
      - {kind: Secret, name: "{metadata.name}-default-user"}
      - {kind: Service}
