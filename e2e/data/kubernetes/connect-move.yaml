# The start of the stage `connect-move`, which fills in the address and the password of its Apache Kafka.
apiVersion: v1
kind: Secret
metadata: {name: login, labels: {ottla.dev/mirror-credentials: "true"}}
stringData: {password: PASSWORD}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: legacy}
spec:
  bootstrapServers: ADDRESS
  authentication: {type: scram-sha-512, username: ottla, password: {name: login, key: password}}
  mode: Observe
  mirrorNamespaces: [{namespace: team, prefixes: [team.], access: [Read]}]
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: main}
spec:
  pools: [{name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1Gi}}]
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: external, port: 9094, type: nodeport, allowAnonymous: true}
  # The stage reads the topics without a login.
  authorization: {type: simple, enforce: false}
  mirrorNamespaces: [{namespace: team, prefixes: [team.], access: [Write]}]
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: workers}
spec:
  cluster: legacy
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: files., patternType: prefix}, operations: [All]}
    - {resource: {type: group, name: files}, operations: [Read]}
---
apiVersion: v1
kind: Secret
metadata: {name: lines}
stringData: {text: "a\nb\n"}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: files}
spec:
  cluster: legacy
  user: workers
  groupId: files
  config:
    plugin.discovery: service_load
    offset.flush.interval.ms: 1000
    value.converter: org.apache.kafka.connect.storage.StringConverter
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: lines}
spec:
  connect: files
  class: FileStreamSource
  config: {file: /secrets/lines/text, topic: files.lines}
