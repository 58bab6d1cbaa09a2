apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
spec:
  cluster: main                       # partitions and replicas are the cluster's defaults
  config:
    retention.ms: 86400000
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata:
  name: shop
spec:
  cluster: main
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - resource: {type: topic, name: orders}
      operations: [Read, Write]
    - resource: {type: group, name: shop}
      operations: [Read]
