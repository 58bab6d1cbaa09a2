# The cluster of a test without a manifest.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: test
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 1
    storage: {size: 1Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
  config:
    auto.create.topics.enable: true
    group.initial.rebalance.delay.ms: 0
    offsets.topic.num.partitions: 1
    transaction.state.log.num.partitions: 1
