# A single-broker Kafka cluster with a schema registry.
#
# Run it locally:
#   ottla example schema-registry > cluster.yaml
#   ottla up -f cluster.yaml
# Then, in a second terminal:
#   curl http://127.0.0.1:8081/subjects
# Give your serializers schema.registry.url=http://127.0.0.1:8081.
#
# Run it on Kubernetes, with the operator installed:
#   ottla example schema-registry | kubectl apply -f -
# The URL is in the cluster's status.schemaRegistry.url.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: schemas
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 1
    storage: {size: 10Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
  schemaRegistry:                     # Confluent's REST API, stored in the topic _schemas
    enabled: true
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
spec:
  cluster: schemas
  partitions: 3
