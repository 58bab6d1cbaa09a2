apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 1Gi}, resources: {limits: {memory: 1Gi}}}
  - {name: extra, roles: [broker], replicas: 2, firstNodeId: 10, storage: {size: 1Gi}}
  listeners:
  - {name: apps, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: partners, port: 9094, type: nodeport, tls: true, authentication: {type: tls}}
  authorization: {type: simple}
  schemaRegistry: {enabled: true}
  config: {num.partitions: 3}
  userNamespaces:
  - {namespace: store, prefixes: [store., shared.]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: main, partitions: 6, config: {retention.ms: 2592000000}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: payments}
spec: {cluster: main}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: billing}
spec:
  cluster: main
  authentication: {type: tls}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: orders}, operations: [Read, Describe]}
    - {resource: {type: topic, name: payments}, operations: [Read]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: store.app, namespace: store}
spec:
  cluster: main
  clusterNamespace: shop
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: shared., patternType: prefix}, operations: [Read, Write]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaGroup
metadata: {name: queue}
spec: {cluster: main, config: {share.auto.offset.reset: earliest}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: money}
spec:
  cluster: main
  compatibility: NONE
  schema: '{"type": "record", "name": "Money", "fields": [{"name": "cents", "type": "long"}]}'
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  cluster: main
  references: [{name: Money, subject: money}]
  schema: '{"type": "record", "name": "Order", "fields": [{"name": "total", "type": "Money"}]}'
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: copy}
spec: {mode: OffsetPreserving, source: {bootstrapServers: "old.example.com:9092"}, target: {cluster: main}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: connect}
spec:
  cluster: main
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: connect., patternType: prefix}, operations: [All]}
    - {resource: {type: group, name: connect., patternType: prefix}, operations: [Read]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: workers}
spec: {cluster: main, user: connect, secrets: [database]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: sink}
spec: {connect: workers, class: Sink, config: {password: "${secret:/secrets/database:password}", table: "${topic}"}}
---
apiVersion: v1
kind: Secret
metadata: {name: database}
stringData: {password: hunter2}
