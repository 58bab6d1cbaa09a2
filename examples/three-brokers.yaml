# A three-broker Kafka cluster with one replicated topic. It stays available if one broker fails.
#
# Run it locally:
#   ottla example three-brokers > cluster.yaml
#   ottla up -f cluster.yaml
# Then, in a second terminal:
#   echo hello | ottla produce orders
#   ottla consume orders --from-beginning
# To test failover, `kill -9` the process of one node. No records are lost, and `ottla up` restarts the node.
#
# Run it on Kubernetes, with the operator installed:
#   ottla example three-brokers | kubectl apply -f -
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: three
spec:
  pools:
  - name: nodes
    roles: [broker, controller]       # each node stores partitions and is a KRaft voter
    replicas: 3
    storage: {size: 10Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
spec:
  cluster: three
  partitions: 6                       # the replication factor defaults to 3 with three brokers
