# The smallest KafkaSchema, and one with every field.
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  cluster: demo
  schema: '"int"'
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: everything}
spec:
  cluster: demo
  clusterNamespace: kafka
  subject: ":.staging:shop/Order.proto"
  type: PROTOBUF
  schema: 'syntax = "proto3"; import "money.proto"; import "id.proto"; message Order { Money total = 1; }'
  references:
  - {name: money.proto, subject: money}
  - {name: id.proto, subject: id, version: 2}
  compatibility: FULL_TRANSITIVE
  normalize: true
  deletionPolicy: Delete
