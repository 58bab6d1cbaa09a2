# The cluster of the stages service-accounts and service-accounts-kubernetes.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main, namespace: kafka}
spec:
  pools:
  - {name: brokers, roles: [broker], replicas: 1, storage: {size: 1Gi}}
  - {name: voters, roles: [controller], replicas: 1, firstNodeId: 100, storage: {size: 1Gi}}
  listeners:
  - {name: pods, port: 9096, type: internal, tls: true, authentication: {type: service-account}}
  - {name: external, port: 9094, type: nodeport, tls: true, authentication: {type: service-account}}
  - {name: passwords, port: 9095, type: nodeport, authentication: {type: scram-sha-512}}
  - {name: other, port: 9097, type: internal, tls: true, authentication: {type: service-account, audience: other}}
  authorization: {type: simple, superUsers: ['system:serviceaccount:kafka:admin']}
  audit: {events: [Changes, Logins]}
  schemaRegistry: {enabled: true}
  userNamespaces:
  - {namespace: store, prefixes: [store.]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: store.orders, namespace: store}
spec: {cluster: main, clusterNamespace: kafka, partitions: 1, config: {retention.ms: 604800000}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: web, namespace: store}
spec:
  cluster: main
  clusterNamespace: kafka
  authentication: {type: service-account, serviceAccountName: web}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: store.orders}, operations: [Read, Write]}
