# One user for each program, and one to log in to the console. Each gets a Secret of its name.
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: wiki-ingest}
spec:
  cluster: wiki
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: wiki.changes}, operations: [Write]}
    - {resource: {type: topic, name: wiki.position}, operations: [Read, Write]}
    - {resource: {type: transactionalId, name: wiki-ingest}, operations: [Write]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: wiki-count}
spec:
  cluster: wiki
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: wiki.changes}, operations: [Read]}
    - {resource: {type: topic, name: wiki.edits-, patternType: prefix}, operations: [Write]}
    - {resource: {type: topic, name: wiki-count-, patternType: prefix}, operations: [All]}
    - {resource: {type: group, name: wiki-count}, operations: [Read]}
    - {resource: {type: transactionalId, name: wiki-count-, patternType: prefix}, operations: [Write]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: wiki-index}
spec:
  cluster: wiki
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: wiki.changes}, operations: [Read]}
    - {resource: {type: topic, name: wiki.dead-letters}, operations: [Write]}
    - {resource: {type: group, name: wiki-index}, operations: [Read]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: wiki-viewer}
spec:
  cluster: wiki
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: wiki, patternType: prefix}, operations: [Read, DescribeConfigs]}
    - {resource: {type: group, name: wiki-, patternType: prefix}, operations: [Describe]}
    - {resource: {type: cluster}, operations: [Describe]}
