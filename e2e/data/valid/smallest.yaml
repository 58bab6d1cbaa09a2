# Only the required fields. A size may also be a number.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: smallest}
spec:
  pools:
  - {name: a, roles: [broker, controller], replicas: 1, storage: {size: 1073741824}}
  listeners:
  - {name: b, port: 1, type: internal}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: c}
spec: {cluster: smallest}
