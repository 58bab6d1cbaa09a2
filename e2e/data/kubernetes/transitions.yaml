# The updates on which the stage `crds` compares `ottla plan` with the API server.
#
# A variant replaces fields of the spec. Each is tried in both directions, with each status. The first status is that of a
# reconciled resource, which `ottla plan` assumes for a manifest without one. NAME stands for the resource's name.

- kind: KafkaCluster
  spec:
    listeners: [{name: internal, port: 9092, type: internal}]
    pools:
    - {name: a, firstNodeId: 0, roles: [broker, controller], replicas: 3, storage: {size: 2Gi, class: fast}}
  statuses:
  - {}
  - pools: [{name: a, replicas: 3, ready: 0, boundSize: "0"}]
  - pools: [{name: a, replicas: 3, ready: 3, boundSize: 1Gi, boundClass: slow}]
  variants:
  - pools:
    - {name: a, firstNodeId: 0, roles: [broker, controller], replicas: 3, storage: {size: 2048Mi, class: fast, volumes: 1}}
  - pools:
    - {name: a, firstNodeId: 0, roles: [broker, controller], replicas: 3, storage: {size: 1Gi, class: fast}}
  - pools:
    - {name: a, firstNodeId: 0, roles: [broker, controller], replicas: 3, storage: {size: 1073741823, class: fast}}
  - pools:
    - {name: a, firstNodeId: 0, roles: [broker, controller], replicas: 3, storage: {size: 2Gi, class: slow}}
  - pools:
    - {name: a, firstNodeId: 0, roles: [broker, controller], replicas: 3, storage: {size: 2Gi}}
  - pools:
    - {name: a, firstNodeId: 0, roles: [broker, controller], replicas: 3, storage: {size: 2Gi, class: fast, volumes: 2}}
  - pools:
    - {name: a, firstNodeId: 0, roles: [controller, broker], replicas: 3, storage: {size: 2Gi, class: fast}}
  - pools:
    - {name: b, firstNodeId: 3, roles: [broker], replicas: 3, storage: {size: 2Gi, class: fast}}
    - {name: a, firstNodeId: 0, roles: [controller], replicas: 3, storage: {size: 2Gi, class: fast}}
  - pools:
    - {name: b, firstNodeId: 3, roles: [broker], replicas: 3, storage: {size: 2Gi, class: fast}}
    - {name: a, firstNodeId: 0, roles: [broker, controller], replicas: 3, storage: {size: 2Gi, class: fast}}
  - pools:
    - {name: a, firstNodeId: 10, roles: [broker, controller], replicas: 3, storage: {size: 2Gi, class: fast}}
  - pools:
    - {name: c, firstNodeId: 2, roles: [broker, controller], replicas: 3, storage: {size: 2Gi, class: fast}}
  - pools:
    - {name: c, firstNodeId: 3, roles: [broker, controller], replicas: 3, storage: {size: 2Gi, class: fast}}

- kind: KafkaTopic
  spec: {cluster: main}
  statuses:
  - {topicId: AAAAAAAAAAAAAAAAAAAAAQ}
  - {}
  - {topicId: AAAAAAAAAAAAAAAAAAAAAQ, externalCluster: {name: main, namespace: default, clusterId: old}}
  variants:
  - cluster: other
  - clusterNamespace: other
  - topicName: NAME
  - topicName: NAME-other

- kind: KafkaUser
  spec: {cluster: main}
  statuses:
  - {username: NAME}
  - {}
  - {username: NAME, externalCluster: {name: main, namespace: default, clusterId: old}}
  variants:
  - cluster: other
  - clusterNamespace: other
  - userName: NAME
  - userName: NAME-other
  - authentication: {type: tls}
  - authentication: {type: tls-external}
  - authentication: {type: service-account, serviceAccountName: NAME}
  - authentication: {type: scram-sha-512}
  - principalType: Group
  - principalType: User

- kind: KafkaGroup
  spec: {cluster: main}
  statuses:
  - {groupId: NAME}
  - {}
  - {groupId: NAME, externalCluster: {name: main, namespace: default, clusterId: old}}
  variants:
  - cluster: other
  - clusterNamespace: other
  - groupId: NAME
  - groupId: NAME-other

- kind: KafkaSchema
  spec: {cluster: main, schema: '"string"'}
  statuses:
  - {id: 1}
  - {}
  - {id: 1, externalCluster: {name: main, namespace: default, clusterId: old}}
  variants:
  - cluster: other
  - clusterNamespace: other
  - subject: NAME
  - subject: NAME-other

- kind: KafkaConnect
  spec: {cluster: main}
  statuses:
  - {groupId: NAME}
  - {}
  - {groupId: NAME, externalCluster: {name: main, namespace: default, clusterId: old}}
  variants:
  - cluster: other
  - clusterNamespace: other
  - groupId: NAME
  - configStorageTopic: NAME
  - offsetStorageTopic: NAME
  - statusStorageTopic: NAME
  - replicas: 2

- kind: KafkaConnector
  spec: {connect: main, class: FileStreamSource}
  statuses: [{connectorName: NAME}, {}]
  variants:
  - connect: other
  - tasksMax: 2

- kind: KafkaMirrorLink
  spec: {mode: MirrorMaker2, source: {cluster: east}, target: {cluster: west}}
  statuses: [{}]
  variants:
  - mode: OffsetPreserving
  - source: {cluster: other}
  - target: {cluster: other}
  - target: {cluster: west, clusterNamespace: other}
  - target: {bootstrapServers: "west.invalid:9092"}

- kind: KafkaExternalCluster
  spec: {bootstrapServers: "legacy.invalid:9092", mode: Observe}
  statuses: [{}]
  variants:
  - mode: Manage
  removals: [mode]
