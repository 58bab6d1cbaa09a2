# A work queue: a topic, a share group that starts at its first record, and a dead-letter queue for the jobs that fail.
#
# Run it locally:
#   ottla example queue > cluster.yaml
#   ottla up -f cluster.yaml
# Then, in a second terminal:
#   echo 'resize 42.png' | ottla produce jobs
#   ottla consume jobs --share-group workers
#
# Run it on Kubernetes, with the operator installed:
#   ottla example queue | kubectl apply -f -
#   kubectl get kafkagroups.ottla.dev
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: queue
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 1
    storage: {size: 10Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
  features:
    share.version: 2                  # dead-letter queues
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: jobs
spec:
  cluster: queue
  partitions: 3
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: dlq.workers
spec:
  cluster: queue
  partitions: 1
  config:
    errors.deadletterqueue.group.enable: true
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaGroup
metadata:
  name: workers
spec:
  cluster: queue
  config:
    share.auto.offset.reset: earliest
    errors.deadletterqueue.topic.name: dlq.workers
    errors.deadletterqueue.copy.record.enable: true   # with key and value
