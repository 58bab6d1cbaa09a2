---
# strimzi.yaml:4: metadata.name: changed: the pods and PVCs get the same names as Strimzi's: while those exist, use another namespace or cluster name
# strimzi.yaml:9: spec.kafka.version: dropped: Ottla has its own image and version; spec.image selects another one
# strimzi.yaml:21: spec.kafka.listeners[1].configuration.maxConnections: dropped: Ottla has no equivalent
# strimzi.yaml:29: spec.kafka.config.log.dirs: dropped: this key is set by Ottla: use spec.pools[].storage
# strimzi.yaml:30: spec.kafka.config.unknown.key: dropped: no such key
# strimzi.yaml:31: spec.kafka.logging.loggers.logger.controller.level: dropped: Ottla has other loggers and levels: see docs/reference/logging.md
# strimzi.yaml:34: spec.kafka.template.pod.tmpDirSizeLimit: dropped: Ottla has no equivalent
# strimzi.yaml:43: spec.kafka.template.kafkaContainer.env[0]: dropped: KAFKA_OPTS has no effect without the JVM and Strimzi's scripts
# strimzi.yaml:44: spec.entityOperator: dropped: the operator manages topics and users by itself
# strimzi.yaml:49: spec: changed: node IDs must be consecutive: [0, 1, 7] become 100 and up
# strimzi.yaml:53: spec.jvmOptions: dropped: Ottla has no JVM
# strimzi.yaml:54: spec.storage: changed: a node's volumes are all alike: they get the largest size, and the class of the first
# strimzi.yaml:67: spec.storage: changed: Ottla has no ephemeral storage: each node gets a PVC of 10Gi
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: shop
  namespace: kafka
  labels:
    team: data
spec:
  pools:
  - name: brokers
    roles: [broker]
    firstNodeId: 100
    replicas: 3
    resources:
      requests:
        cpu: "0.5"
        memory: 2Gi
    storage:
      class: fast
      size: 1Ti
      volumes: 2
    template:
      spec:
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchExpressions:
                - key: ottla.dev/cluster
                  operator: In
                  values: [shop]
              topologyKey: kubernetes.io/hostname
        containers:
        - name: broker
          env:
          - name: TZ
            value: UTC
        tolerations:
        - effect: NoSchedule
          key: dedicated
          value: "yes"
  - name: quorum
    roles: [controller]
    firstNodeId: 1000
    replicas: 3
    storage:
      size: 10Gi
    template:
      spec:
        priorityClassName: high
  listeners:
  - name: tls
    type: internal
    port: 9093
    authentication:
      type: tls
    tls: true
  - name: outside
    type: loadbalancer
    port: 9094
    advertised:
      basePort: 19000
      host: "kafka-{nodeId}.example.com"
    authentication:
      type: scram-sha-512
    brokers:
    - nodeId: 102
      loadBalancerIP: "192.0.2.7"
    certificate:
      alternativeNames: [kafka.example.com]
    service:
      loadBalancerSourceRanges: ["192.0.2.0/24"]
    tls: true
  authorization:
    type: simple
    allowSuperUserResources: true
    superUsers: ["CN=admin"]
  config:
    auto.create.topics.enable: "false"
    min.insync.replicas: 2
  logLevel: WARN
  rack:
    topologyKey: topology.kubernetes.io/zone
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
  namespace: kafka
spec:
  cluster: shop
  adopt: true
  config:
    min.cleanable.dirty.ratio: "0.25"
    retention.ms: 604800000
  partitions: 12
  topicName: Orders_v1
---
# strimzi.yaml:82: spec.authentication: changed: the user gets a new password: to keep the old one, see docs/operations/adopt-users.md
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata:
  name: billing
  namespace: kafka
spec:
  cluster: shop
  adopt: true
  authentication:
    type: scram-sha-512
  authorization:
    type: simple
    acls:
    - operations: [Read, Describe]
      resource:
        name: Orders
        type: topic
        patternType: prefix
    - type: deny
      host: "192.0.2.1"
      operations: [Delete]
      resource:
        name: "*"
        type: group
  quotas:
    consumerByteRate: 1048576
---
# strimzi.yaml:95: spec.target.groupId: dropped: mirror workers do not use Kafka Connect
# strimzi.yaml:97: spec.mirrors[0]: changed: stop MirrorMaker 2 before you apply the link: see docs/migrate/from-mirrormaker2.md
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata:
  name: backup
  namespace: kafka
spec:
  source:
    authentication:
      type: scram-sha-512
      password:
        name: mm2
        key: password
      username: mm2
    bootstrapServers: "a.example.com:9093"
    tls:
      ca:
        name: a-ca
        key: ca.crt
  target:
    bootstrapServers: "b.example.com:9092"
  groups:
    exclude: ["console-consumer-.*", "connect-.*", "__.*"]
    include: [".*"]
    intervalSeconds: 10
  mirrorMaker2:
    heartbeats: false
    naming: Identity
    offsetSyncs: Source
    sourceAlias: a
    takeOver:
      connector: "a->b.MirrorSourceConnector"
      offsetsTopic: mm2-offsets
    targetAlias: b
  mode: MirrorMaker2
  topics:
    include: [orders, "payments\\..*"]
  workers:
    replicas: 2
