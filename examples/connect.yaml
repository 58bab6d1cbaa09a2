# Kafka Connect with a connector that copies the lines of a file into a topic.
#
# Run it locally, with Java 17 or later and an unpacked release of Apache Kafka:
#   ottla example connect | ottla up -f - --kafka-home kafka_2.13-4.3.1
# Then, in a second terminal:
#   echo hello >> /tmp/lines.txt
#   ottla consume lines --from-beginning
#   ottla connectors list
#
# On Kubernetes, the file is in the worker's pod. `ottla example debezium` shows plugins, Secrets and a login.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: files
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: lines
spec:
  cluster: files
  partitions: 1
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect                    # the workers
metadata:
  name: files
spec:
  cluster: files
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata:
  name: lines
spec:
  connect: files                      # name of the KafkaConnect above
  class: FileStreamSource
  state: Running                      # or Paused, or Stopped
  config:
    file: /tmp/lines.txt
    topic: lines
    value.converter: org.apache.kafka.connect.storage.StringConverter
