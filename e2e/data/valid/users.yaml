# KafkaUsers with every field, and with only the required fields.
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: orders}
spec:
  cluster: everything
  clusterNamespace: kafka
  userName: Orders_Service
  adopt: true
  listener: apps
  authentication:
    type: scram-sha-256
    password: {valueFrom: {secretKeyRef: {name: passwords, key: orders}}}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: shop., patternType: prefix}, operations: [Read, Write]}
    - {resource: {type: group, name: shop., patternType: prefixed}, operations: [Read], host: "*"}
    - {resource: {type: transactionalId, name: "*"}, operations: [All], host: 10.0.0.1}
    - {resource: {type: cluster}, operations: [Describe], type: deny, host: "fd00::1"}
  quotas: {producerByteRate: 10737418240, consumerByteRate: 1, requestPercentage: 200, controllerMutationRate: 0.5}
  template:
    secret:
      metadata: {labels: {team: shop}, annotations: {example.com/reload: "true"}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: certified}
spec:
  cluster: everything
  authentication: {type: tls, validityDays: 2, renewalDays: 1}
  quotas: {controllerMutationRate: 10}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: subject}
spec: {cluster: everything, userName: "CN=Jane Doe,O=Example"}
