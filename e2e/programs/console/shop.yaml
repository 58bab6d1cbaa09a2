# Three brokers with a schema registry, and a standby that links copy some of their topics to.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: shop}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  schemaRegistry: {enabled: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: standby}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9192, type: internal}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: shop, partitions: 6, config: {retention.ms: 259200000}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: payments}
spec: {cluster: shop, partitions: 3}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: shop}
  target: {cluster: standby}
  mode: OffsetPreserving
  topics: {include: [orders, payments, _schemas]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: paused}
spec:
  source: {cluster: shop}
  target: {cluster: standby}
  mode: MirrorMaker2
  state: Paused
  topics: {include: [absent]}
