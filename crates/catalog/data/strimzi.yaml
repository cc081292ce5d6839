# Strimzi, the Kafka operator
version: 1
kinds:
  - {group: kafka.strimzi.io, kind: "*", deletesCreated: true}
  - {group: kafka.strimzi.io, kind: [Kafka, KafkaNodePool, KafkaTopic], data: true}
  - {group: kafka.strimzi.io, kind: KafkaTopic, finalizer: true}
  - {group: kafka.strimzi.io, kind: KafkaUser, creates: [{kind: Secret}]}
  - group: kafka.strimzi.io
    kind: [KafkaNodePool, KafkaTopic, KafkaUser]
    # The operators may watch another namespace than that of the cluster.
    mentions:
      - {kind: kafka.strimzi.io/Kafka, field: "metadata.labels[strimzi.io/cluster]"}
  - group: kafka.strimzi.io
    kind: Kafka
    creates:
      - {kind: Secret, name: ["{metadata.name}-cluster-ca-cert", "{metadata.name}-clients-ca-cert"]}
      - {kind: Service, name: ["{metadata.name}-kafka-bootstrap", "{metadata.name}-kafka-brokers"]}
