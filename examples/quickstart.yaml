# A single-broker Kafka cluster with one topic.
#
# Run it locally:
#   ottla up
# Then, in a second terminal:
#   echo hello | ottla produce greetings
#   ottla consume greetings --from-beginning
# Ctrl-C stops the cluster. Its data is kept for the next `ottla up`.
#
# Run an edited copy:
#   ottla example quickstart > cluster.yaml
#   ottla up -f cluster.yaml
#
# Run it on Kubernetes, with the operator installed:
#   ottla example quickstart | kubectl apply -f -
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: quickstart
spec:
  pools:                              # groups of nodes with the same roles and storage
  - name: nodes
    roles: [broker, controller]       # stores both the partitions and the KRaft metadata
    replicas: 1
    storage: {size: 10Gi}             # size of each node's PVC; ignored by `ottla up`
  listeners:                          # the ports that clients connect to
  - {name: internal, port: 9092, type: internal}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: greetings
spec:
  cluster: quickstart                 # name of the KafkaCluster above
  partitions: 3                       # can be increased later, but not decreased
  config:                             # Kafka topic configs
    retention.ms: 604800000           # retain records for 7 days
