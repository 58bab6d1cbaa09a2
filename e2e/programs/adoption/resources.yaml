# Strimzi's resources. No operator acts on them: strimzi.sh creates what they describe.
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata: {name: shop}
spec:
  kafka:
    listeners:
    - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
    - {name: mutual, port: 9094, type: internal, tls: true, authentication: {type: tls}}
    - name: external
      port: 9095
      type: nodeport
      tls: true
      authentication: {type: scram-sha-512}
      configuration:
        bootstrap: {nodePort: 30005, alternativeNames: [NODE_ADDRESS]}
    authorization: {type: simple}
    config:
      auto.create.topics.enable: false
      offsets.topic.replication.factor: 1
      transaction.state.log.replication.factor: 1
      transaction.state.log.min.isr: 1
  entityOperator: {topicOperator: {}, userOperator: {}}
# Strimzi would report this after the annotation.
status:
  conditions: [{type: ReconciliationPaused, status: "True"}]
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: nodes, labels: {strimzi.io/cluster: shop}}
spec:
  replicas: 1
  roles: [broker, controller]
  storage: {type: persistent-claim, size: 1Gi}
---
apiVersion: core.strimzi.io/v1
kind: StrimziPodSet
metadata: {name: shop-nodes, labels: {strimzi.io/cluster: shop, strimzi.io/kind: Kafka}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: orders, labels: {strimzi.io/cluster: shop}, finalizers: [strimzi.io/topic-operator]}
spec: {partitions: 3, config: {retention.ms: 86400000}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: {name: ottla, labels: {strimzi.io/cluster: shop}}
spec:
  authentication: {type: scram-sha-512}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: {name: checkout, labels: {strimzi.io/cluster: shop}}
spec:
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: orders}, operations: [Read, Write]}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata: {name: billing, labels: {strimzi.io/cluster: shop}}
spec:
  authentication: {type: tls}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: orders}, operations: [Read]}
    - {resource: {type: group, name: billing}, operations: [Read]}
