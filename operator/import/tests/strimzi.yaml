apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: shop
  namespace: kafka
  labels: {team: data}
spec:
  kafka:
    version: 4.3.1
    listeners:
    - {name: tls, port: 9093, type: internal, tls: true, authentication: {type: tls}}
    - name: outside
      port: 9094
      type: loadbalancer
      tls: true
      authentication: {type: scram-sha-512}
      configuration:
        loadBalancerSourceRanges: [192.0.2.0/24]
        advertisedHostTemplate: kafka-{nodeId}.example.com
        advertisedPortTemplate: 19000 + {nodeId}
        maxConnections: 100
        bootstrap: {alternativeNames: [kafka.example.com]}
        brokers: [{broker: 7, loadBalancerIP: 192.0.2.7}]
    authorization: {type: simple, superUsers: [CN=admin]}
    rack: {topologyKey: topology.kubernetes.io/zone}
    config:
      min.insync.replicas: 2
      auto.create.topics.enable: false
      log.dirs: /data
      unknown.key: 1
    logging: {type: inline, loggers: {rootLogger.level: warn, logger.controller.level: DEBUG}}
    template:
      pod:
        tmpDirSizeLimit: 5Mi
        tolerations: [{key: dedicated, value: "yes", effect: NoSchedule}]
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchExpressions: [{key: strimzi.io/name, operator: In, values: [shop-kafka]}]
      kafkaContainer:
        env: [{name: KAFKA_OPTS, value: -Dx=y}, {name: TZ, value: UTC}]
  entityOperator: {topicOperator: {}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: brokers, namespace: kafka, labels: {strimzi.io/cluster: shop}}
spec:
  replicas: 3
  roles: [broker]
  resources: {requests: {cpu: 0.5, memory: 2Gi}}
  jvmOptions: {-Xmx: 1g}
  storage:
    type: jbod
    volumes:
    - {id: 0, type: persistent-claim, size: 100Gi, class: fast}
    - {id: 1, type: persistent-claim, size: 1Ti, class: fast}
status: {nodeIds: [0, 1, 7]}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata: {name: quorum, namespace: kafka, labels: {strimzi.io/cluster: shop}}
spec:
  replicas: 3
  roles: [controller]
  storage: {type: ephemeral}
  template: {pod: {priorityClassName: high}, kafkaContainer: {}}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: orders, namespace: kafka, labels: {strimzi.io/cluster: shop}}
spec:
  topicName: Orders_v1
  partitions: 12
  config: {retention.ms: 604800000, min.cleanable.dirty.ratio: 0.25}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata: {name: billing, namespace: kafka, labels: {strimzi.io/cluster: shop}}
spec:
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: Orders, patternType: prefix}, operations: [Read, Describe]}
    - {type: deny, resource: {type: group, name: "*"}, operation: Delete, host: 192.0.2.1}
  quotas: {consumerByteRate: 1048576}
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaMirrorMaker2
metadata: {name: backup, namespace: kafka}
spec:
  replicas: 2
  target: {alias: b, bootstrapServers: "b.example.com:9092", groupId: mm2, offsetStorageTopic: mm2-offsets}
  mirrors:
  - source:
      alias: a
      bootstrapServers: "a.example.com:9093"
      tls: {trustedCertificates: [{secretName: a-ca, certificate: ca.crt}]}
      authentication: {type: scram-sha-512, username: mm2, passwordSecret: {secretName: mm2, password: password}}
    sourceConnector:
      config:
        sync.topic.acls.enabled: "false"
        replication.policy.class: org.apache.kafka.connect.mirror.IdentityReplicationPolicy
    checkpointConnector:
      config: {sync.group.offsets.enabled: true, sync.group.offsets.interval.seconds: 10}
    topicsPattern: 'orders, payments\..*'
