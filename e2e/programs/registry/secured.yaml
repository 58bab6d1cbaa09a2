# Three brokers with logins and ACLs, for test_secured.py and test_replicas.py.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: secured}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 10Gi}}
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  authorization: {type: simple}
  schemaRegistry: {enabled: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: writer}
spec:
  cluster: secured
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: shop., patternType: prefix}, operations: [Write]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: reader}
spec:
  cluster: secured
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: shop.orders}, operations: [Read]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: steward}
spec:
  cluster: secured
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: _schemas}, operations: [All]}
    - {resource: {type: topic, name: payroll}, operations: [All]}
