# Users with different rights, who log in with passwords of two mechanisms and with a certificate.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: secure}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: mutual, port: 9094, type: internal, tls: true, authentication: {type: tls}}
  - {name: older, port: 9095, type: internal, tls: true, authentication: {type: scram-sha-256}}
  authorization: {type: simple, superUsers: [admin], allowSuperUserResources: true}
  remoteStorage: {url: "file:backup", backup: true}
  schemaRegistry: {enabled: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: payments}
spec: {cluster: secure}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: salaries}
spec: {cluster: secure}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: admin}
spec: {cluster: secure, authentication: {type: scram-sha-512}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: reader}
spec:
  cluster: secure
  authentication: {type: scram-sha-256}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: pay, patternType: prefix}, operations: [Read]}
  quotas: {consumerByteRate: 10485760}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: audit}
spec:
  cluster: secure
  authentication: {type: tls}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: salaries}, operations: [Describe]}
