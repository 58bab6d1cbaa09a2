# Every field that is implemented.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: everything
  labels: {team: shop}
spec:
  pools:
  - name: nodes
    roles: [controller, broker]
    replicas: 3
    firstNodeId: 100
    storage: {size: 1.5Ti, class: fast}
    resources:
      requests: {cpu: 500m, memory: 1Gi}
      limits: {memory: 1Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: external, port: 9094, type: nodeport, allowAnonymous: true, tls: false}
  rack: {topologyKey: topology.kubernetes.io/zone}
  config:
    auto.create.topics.enable: "false"
    num.partitions: 3
    log.retention.ms: -1
  image: registry.example.com:5000/ottla:0.1.0
  features: {metadata.version: 30}
  fencedBroker: 101
  changes:
    mode: Automatic
    allowUnavailable: true
    windows:
    - {cron: 0 2 * * sat, duration: 4h, timeZone: Europe/Prague}
  rebalance: {mode: Always, bytesPerSecond: 20Mi}
  paused: false
  state: Running
  deletionPolicy: Delete
  topicNamespaces: [shop, billing]
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
spec:
  cluster: everything
  topicName: Shop.Orders_v1
  partitions: 12
  replicas: 1
  config: {retention.ms: 604800000, unclean.leader.election.enable: "false"}
  adopt: true
  drift: {mode: Observe, keys: {retention.ms: Ignore, partitions: Enforce}}
  deletionPolicy: Retain
