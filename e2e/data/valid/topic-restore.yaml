# A topic that is restored under its own name, and one with every choice.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  restore: {}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders-before}
spec:
  cluster: demo
  restore:
    topic: orders
    topicId: 3bq7Zk_-RkOaLm9xTt0u1Q
    until: 2027-01-31T12:00:00Z
    groups: [billing]
    supersedes: Zm9vYmFyZm9vYmFyZm9vYg
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: payments}
spec:
  cluster: demo
  replaces: 3bq7Zk_-RkOaLm9xTt0u1Q
