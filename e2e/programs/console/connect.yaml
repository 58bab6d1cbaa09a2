# A Connect worker with connectors that run, fail and are refused, and users with different permissions on its topics.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: shop}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  authorization: {type: simple, superUsers: [admin], allowSuperUserResources: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: lines}
spec: {cluster: shop, partitions: 1}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: admin}
spec: {cluster: shop, authentication: {type: scram-sha-512}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: reader}
spec:
  cluster: shop
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: cluster}, operations: [Describe]}
    - {resource: {type: topic, name: connect., patternType: prefix}, operations: [Read]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: viewer}
spec:
  cluster: shop
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: cluster}, operations: [Describe]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: guest}
spec: {cluster: shop, authentication: {type: scram-sha-512}}
---
apiVersion: v1
kind: Secret
metadata: {name: paths}
stringData: {out: correct-horse}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: files}
spec:
  cluster: shop
  user: admin
  secrets: [paths]
  config: {plugin.discovery: service_load, offset.flush.interval.ms: 500, offset.storage.partitions: 2}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: import}
spec:
  connect: files
  class: FileStreamSource
  config: {file: SCRATCH/lines.txt, topic: lines, api.token: literal-staple}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: archive}
spec:
  connect: files
  class: FileStreamSink
  autoRestart: false
  config: {file: "SCRATCH/${secret:/secrets/paths:out}/lines.txt", topics: lines}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: misspelt}
spec: {connect: files, class: FileStreamSauce}
