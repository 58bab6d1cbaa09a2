# Two clusters with registries, for test_standby.py.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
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
  schemaRegistry: {enabled: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
  state: Mirroring
