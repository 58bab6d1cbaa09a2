# Config values in every form that is accepted.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: values, creationTimestamp: null}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  config:
    auto.create.topics.enable: false
    delete.topic.enable: "true"
    log.cleaner.min.cleanable.ratio: 0.5
    log.cleanup.policy: [compact, delete]
    log.flush.interval.messages: 9223372036854775807
    log.retention.bytes: -1
    log.retention.ms: 6.048e+08
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: values}
spec:
  cluster: values
  config:
    cleanup.policy: [compact, delete]
    compression.type: zstd
    min.cleanable.dirty.ratio: 0.1
    retention.ms: 6.048e+08
    unclean.leader.election.enable: false
