# The resources of the stages all-features and endurance, which fill in the variables. The previous release accepts them.
apiVersion: v1
kind: Secret
metadata: {name: keys}
stringData: {AWS_ACCESS_KEY_ID: $ACCESS_KEY, AWS_SECRET_ACCESS_KEY: $SECRET_KEY}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 1Gi}}
  listeners:
  - {name: internal, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: external, port: 9094, type: nodeport, tls: true, authentication: {type: scram-sha-512}}
  authorization: {type: simple}
  schemaRegistry: {enabled: true, replicas: 1, service: {type: NodePort}}
  remoteStorage: {url: "s3://$BUCKET/main", endpoint: $ENDPOINT, credentials: {secretName: keys}, backup: true}
  config:
    auto.create.topics.enable: false
    log.retention.check.interval.ms: 5000
    offsets.topic.num.partitions: 3
    ottla.remote.upload.interval.ms: 5000
    share.coordinator.state.topic.num.partitions: 3
    transaction.state.log.num.partitions: 3
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: standby}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}
  listeners:
  - {name: internal, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: external, port: 9094, type: nodeport, tls: true, authentication: {type: scram-sha-512}}
  authorization: {type: simple}
  schemaRegistry: {enabled: true, replicas: 1, service: {type: NodePort}}
  remoteStorage: {url: "s3://$BUCKET/standby", endpoint: $ENDPOINT, credentials: {secretName: keys}, backup: true}
  changes: {allowUnavailable: true}
  config:
    auto.create.topics.enable: false
    log.retention.check.interval.ms: 5000
    offsets.topic.num.partitions: 3
    ottla.remote.upload.interval.ms: 5000
    share.coordinator.state.topic.num.partitions: 3
    transaction.state.log.num.partitions: 3
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: shop.orders}
spec: {cluster: main, partitions: 4, config: {remote.storage.enable: true, local.retention.ms: 1000, segment.ms: 5000}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: shop.invoices}
spec: {cluster: main, partitions: 2, config: {remote.storage.enable: true, local.retention.ms: 1000, segment.ms: 5000}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: shop.ticks}
spec: {cluster: main, partitions: 1}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: main-shop}
spec:
  cluster: main
  userName: shop
  listener: external
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: shop., patternType: prefix}, operations: [Read, Write, DescribeConfigs]}
    - {resource: {type: group, name: shop., patternType: prefix}, operations: [Read]}
    - {resource: {type: transactionalId, name: shop., patternType: prefix}, operations: [Write]}
    - {resource: {type: topic, name: __ottla-mirror., patternType: prefix}, operations: [Read]}    # for ottla mirror save
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: standby-shop}
spec:
  cluster: standby
  userName: shop
  listener: external
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: shop., patternType: prefix}, operations: [Read, Write, DescribeConfigs]}
    - {resource: {type: group, name: shop., patternType: prefix}, operations: [Read]}
    - {resource: {type: transactionalId, name: shop., patternType: prefix}, operations: [Write]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: connect}
spec:
  cluster: main
  userName: connect
  listener: internal
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: connect., patternType: prefix}, operations: [Create, Read, Write]}
    - {resource: {type: group, name: connect., patternType: prefix}, operations: [Read]}
    - {resource: {type: topic, name: shop.ticks, patternType: prefix}, operations: [Write]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
  topics: {include: ['shop\..*', _schemas]}
  groups: {include: ['shop\..*']}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: workers}
spec:
  cluster: main
  user: connect
  groupId: connect.workers
  plugins:
  - {name: mock, image: $PLUGIN, path: /opt/kafka/libs}
  template:
    spec:
      containers:
      - name: connect                 # Connect runs the tasks of Kafka's own package only from its class path
        env: [{name: CLASSPATH, value: /run/ottla/plugins/mock/*}]
  config:
    offset.storage.partitions: 1
    plugin.discovery: service_load
    status.storage.partitions: 1
    value.converter.schemas.enable: false
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: ticks}
spec:
  connect: workers
  class: VerifiableSourceConnector    # writes 0, 1, 2 and so on, and continues at its committed offset
  config: {topic: shop.ticks, throughput: 2}
