# Pods log in with the token of their ServiceAccount, so no Secret holds a credential.
# A pod mounts a projected token for the audience in status.listeners[].audience.
# `ottla up` signs the tokens itself, and keeps one in the directory of each user.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: pods, port: 9096, type: internal, tls: true, authentication: {type: service-account}}
  authorization: {type: simple}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: main, partitions: 3}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: web}
spec:
  cluster: main
  authentication: {type: service-account, serviceAccountName: web}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: orders}, operations: [Read, Write]}
    - {resource: {type: group, name: web}, operations: [Read]}
