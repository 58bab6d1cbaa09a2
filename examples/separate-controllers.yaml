# A Kafka cluster with dedicated KRaft controllers, so that broker load and scaling do not affect the metadata
# quorum. Use this layout for clusters with many brokers; for small ones, `ottla example three-brokers` is
# enough.
#
# Run it locally:
#   ottla example separate-controllers > cluster.yaml
#   ottla up -f cluster.yaml
#
# Run it on Kubernetes, with the operator installed:
#   ottla example separate-controllers | kubectl apply -f -
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: large
spec:
  pools:
  - name: controllers
    roles: [controller]
    replicas: 3                         # an odd number; 3 voters keep a majority if one fails
    storage: {size: 1Gi}
  - name: brokers
    roles: [broker]
    replicas: 3
    firstNodeId: 100
    storage: {size: 10Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
spec:
  cluster: large
  partitions: 6
