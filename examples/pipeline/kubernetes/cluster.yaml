apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: wiki}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 10Gi}}
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  authorization: {type: simple}
