apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: main}
spec:
  kafka:
    version: 4.1.0
    listeners:
    - {name: apps, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
    - {name: mtls, port: 9094, type: internal, tls: true, authentication: {type: tls}}
    authorization: {type: simple, superUsers: [root, admin]}
    config: {log.retention.hours: 72, min.insync.replicas: 2}
  entityOperator: {topicOperator: {}, userOperator: {}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata: {name: voters, labels: {strimzi.io/cluster: main}}
spec:
  replicas: 3
  roles: [controller]
  storage: {type: persistent-claim, size: 5Gi}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata: {name: brokers, labels: {strimzi.io/cluster: main}}
spec:
  replicas: 4
  roles: [broker]
  storage:
    type: jbod
    volumes:
    - {id: 0, type: persistent-claim, size: 100Gi}
    - {id: 1, type: persistent-claim, size: 100Gi}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: orders, labels: {strimzi.io/cluster: main}}
spec:
  partitions: 6
  replicas: 3
  config: {retention.ms: 2592000000}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: clicks, labels: {strimzi.io/cluster: main}}
spec: {partitions: 3, replicas: 3}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata: {name: billing, labels: {strimzi.io/cluster: main}}
spec:
  authentication:
    type: scram-sha-512
    password: {valueFrom: {secretKeyRef: {name: passwords, key: billing}}}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: orders}, operations: [Read]}
    - {resource: {type: group, name: billing}, operations: [Read]}
---
apiVersion: v1
kind: Secret
metadata: {name: passwords}
stringData: {billing: hunter2, other: hunter3}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaConnector
metadata: {name: sink, labels: {strimzi.io/cluster: workers}}
spec: {class: Sink, config: {password: hunter2}}
