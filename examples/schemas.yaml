# A cluster with a schema registry, a topic, and the schema of its values, which uses a second schema.
#
# Run it locally:
#   ottla example schemas > cluster.yaml
#   ottla up -f cluster.yaml
# Then, in a second terminal:
#   echo '{"id": 42, "total": {"cents": 1999}}' | ottla produce orders --value-schema latest
# Edit a schema, and see whether the registry would accept it:
#   ottla schemas check -f cluster.yaml
#
# Run it on Kubernetes, with the operator installed:
#   ottla example schemas | kubectl apply -f -
#   kubectl get kafkaschemas.ottla.dev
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
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata:
  name: orders-value                  # the subject of the values of the topic orders
spec:
  cluster: schemas
  type: AVRO
  compatibility: BACKWARD_TRANSITIVE
  references:
  - {name: shop.Money, subject: money}  # without a version, it follows the latest
  schema: |
    {"type": "record", "name": "shop.Order", "fields": [
      {"name": "id", "type": "long"},
      {"name": "total", "type": "shop.Money"}
    ]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata:
  name: money
spec:
  cluster: schemas
  type: AVRO
  schema: |
    {"type": "record", "name": "shop.Money", "fields": [
      {"name": "cents", "type": "int"}
    ]}
