# Requests that Apache Kafka and Ottla, each new and empty, must answer alike. In order; what one does the next ones find.
# `versions` is the newest where it is left out. `ignore` names fields that may differ, `because` says why; `differs` says
# why answers differ on purpose (see docs/differences.md). What is `awaited` is
# asked until neither answers with an error. `listener` is the broker's where it is left out.
# ConfigValues is not an API: every key of the resource is validated with every value.

- name: feature levels
  api: ApiVersions
  versions: [0, 3, 4, 5]
  body: {clientSoftwareName: answers, clientSoftwareVersion: "1"}
  ignore: [apiKeys, supportedFeatures, finalizedFeaturesEpoch]
  because: not everything is built yet, and logs have other ends
- {name: a client's bad name, api: ApiVersions, versions: [3, 4], body: {clientSoftwareName: "a b", clientSoftwareVersion: "1"}}
- {name: the expected broker, api: ApiVersions, body: {clientSoftwareName: answers, clientSoftwareVersion: "1", clusterId: b3R0bGEtZTJlLWNsdXN0ZQ, nodeId: 1}, ignore: [apiKeys, supportedFeatures, finalizedFeaturesEpoch], because: "Ottla has its own APIs, and logs have other ends"}
- {name: another broker is expected, api: ApiVersions, body: {clientSoftwareName: answers, clientSoftwareVersion: "1", clusterId: b3R0bGEtZTJlLWNsdXN0ZQ, nodeId: 2}}
- {name: another cluster is expected, api: ApiVersions, body: {clientSoftwareName: answers, clientSoftwareVersion: "1", clusterId: other, nodeId: 1}}
- {name: only a cluster is expected, api: ApiVersions, body: {clientSoftwareName: answers, clientSoftwareVersion: "1", clusterId: other}}
- {name: only a node is expected, api: ApiVersions, body: {clientSoftwareName: answers, clientSoftwareVersion: "1", nodeId: 1}}
- {name: a controller compares no ids, api: ApiVersions, listener: controller, body: {clientSoftwareName: answers, clientSoftwareVersion: "1", clusterId: other, nodeId: 2}, ignore: [apiKeys, supportedFeatures, finalizedFeaturesEpoch], because: "Ottla has its own APIs, and logs have other ends"}
- {name: the active controller stays registered, api: UnregisterController, body: {controllerId: 1}}
- {name: an unknown controller is unregistered, api: UnregisterController, listener: controller, body: {controllerId: 9}}

# ---- CreateTopics
- {name: create topics, api: CreateTopics, body: {topics: [{name: a, numPartitions: 2, replicationFactor: 1}, {name: b, numPartitions: 1, replicationFactor: 1}]}}
- {name: the topics have leaders, api: ListOffsets, awaited: true, body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -1}, {partitionIndex: 1, timestamp: -1}]}, {name: b, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: create with the defaults, api: CreateTopics, versions: [4, 5, 6, 7], body: {validateOnly: true, topics: [{name: c, numPartitions: -1, replicationFactor: -1}]}}
- name: create in every old version
  api: CreateTopics
  versions: [2, 3, 4, 5, 6, 7]
  body: {topics: [{name: a, numPartitions: 1, replicationFactor: 1}, {name: "no/slash", numPartitions: 1, replicationFactor: 1}]}
- name: create with bad names
  api: CreateTopics
  body:
    topics:
      - {name: "", numPartitions: 1, replicationFactor: 1}
      - {name: ".", numPartitions: 1, replicationFactor: 1}
      - {name: "..", numPartitions: 1, replicationFactor: 1}
      - {name: "b c", numPartitions: 1, replicationFactor: 1}
      - {name: "ä", numPartitions: 1, replicationFactor: 1}
      - {name: "__cluster_metadata", numPartitions: 1, replicationFactor: 1}
      - {name: xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx, numPartitions: 1, replicationFactor: 1}
- name: create with bad numbers
  api: CreateTopics
  body:
    topics:
      - {name: n0, numPartitions: 0, replicationFactor: 1}
      - {name: n2, numPartitions: -2, replicationFactor: 1}
      - {name: r0, numPartitions: 1, replicationFactor: 0}
      - {name: r2, numPartitions: 1, replicationFactor: 2}
      - {name: rn2, numPartitions: 1, replicationFactor: -2}
      - {name: both, numPartitions: 0, replicationFactor: 0}
- {name: create too many partitions, api: CreateTopics, body: {topics: [{name: many, numPartitions: 10001, replicationFactor: 1}, {name: few, numPartitions: 1, replicationFactor: 1}]}}
- {name: create absurdly many partitions, api: CreateTopics, body: {topics: [{name: many, numPartitions: 2147483647, replicationFactor: 1}]}}
- name: create with assignments by hand
  api: CreateTopics
  body:
    topics:
      - {name: m1, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 1, brokerIds: [1]}, {partitionIndex: 0, brokerIds: [1]}]}
      - {name: m2, numPartitions: 1, replicationFactor: -1, assignments: [{partitionIndex: 0, brokerIds: [1]}]}
      - {name: m3, numPartitions: -1, replicationFactor: 1, assignments: [{partitionIndex: 0, brokerIds: [1]}]}
      - {name: m4, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 0, brokerIds: [9]}]}
      - {name: m5, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 0, brokerIds: [1, 1]}]}
      - {name: m6, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 1, brokerIds: [1]}]}
      - {name: m7, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 0, brokerIds: []}]}
      - {name: m8, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: -1, brokerIds: [1]}]}
- {name: create the same partition twice by hand, api: CreateTopics, body: {topics: [{name: m9, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 0, brokerIds: [1]}, {partitionIndex: 0, brokerIds: [1]}]}]}}
- {name: create a topic twice in one request, api: CreateTopics, body: {topics: [{name: d, numPartitions: 1, replicationFactor: 1}, {name: d, numPartitions: 1, replicationFactor: 1}, {name: e, numPartitions: 1, replicationFactor: 1}]}}
- {name: create colliding names, api: CreateTopics, body: {topics: [{name: p.q, numPartitions: 1, replicationFactor: 1}]}}
- {name: create colliding names after, api: CreateTopics, body: {topics: [{name: p_q, numPartitions: 1, replicationFactor: 1}]}}
- {name: create nothing, api: CreateTopics, body: {topics: []}}
- name: create with configurations
  api: CreateTopics
  body:
    topics:
      - {name: k1, numPartitions: 1, replicationFactor: 1, configs: [{name: retention.ms, value: "1000"}, {name: cleanup.policy, value: compact}]}
      - {name: k2, numPartitions: 1, replicationFactor: 1, configs: [{name: retention.ms, value: never}]}
      - {name: k3, numPartitions: 1, replicationFactor: 1, configs: [{name: nope, value: "1"}]}
      - {name: k4, numPartitions: 1, replicationFactor: 1, configs: [{name: retention.ms, value: null}]}
      - {name: k5, numPartitions: 1, replicationFactor: 1, configs: [{name: segment.bytes, value: "1"}]}
      - {name: k6, numPartitions: 1, replicationFactor: 1, configs: [{name: cleanup.policy, value: "compact,delete"}]}
      - {name: k7, numPartitions: 1, replicationFactor: 1, configs: [{name: cleanup.policy, value: "compact,nope"}]}
      - {name: k8, numPartitions: 1, replicationFactor: 1, configs: [{name: cleanup.policy, value: ""}]}
      - {name: k9, numPartitions: 1, replicationFactor: 1, configs: [{name: compression.type, value: zip}]}
      - {name: k10, numPartitions: 1, replicationFactor: 1, configs: [{name: min.insync.replicas, value: "0"}]}
      - {name: k11, numPartitions: 1, replicationFactor: 1, configs: [{name: min.compaction.lag.ms, value: "100"}, {name: max.compaction.lag.ms, value: "50"}]}
      - {name: k12, numPartitions: 1, replicationFactor: 1, configs: [{name: remote.storage.enable, value: "true"}]}
      - {name: k13, numPartitions: 1, replicationFactor: 1, configs: [{name: message.timestamp.type, value: logappendtime}]}
      - {name: k14, numPartitions: 1, replicationFactor: 1, configs: [{name: unclean.leader.election.enable, value: "yes"}]}
      - {name: k15, numPartitions: 1, replicationFactor: 1, configs: [{name: compression.gzip.level, value: "77"}]}
      - {name: k16, numPartitions: 1, replicationFactor: 1, configs: [{name: max.message.bytes, value: " 2048 "}]}
      - {name: k17, numPartitions: 1, replicationFactor: 1, configs: [{name: leader.replication.throttled.replicas, value: "0:1,1:1"}, {name: follower.replication.throttled.replicas, value: "x"}]}
      - {name: k18, numPartitions: 1, replicationFactor: 1, configs: [{name: follower.replication.throttled.replicas, value: "*"}]}
      - {name: k19, numPartitions: 1, replicationFactor: 1, configs: [{name: retention.ms, value: "1"}, {name: retention.ms, value: "2"}]}

# ---- Metadata and DescribeTopicPartitions
- {name: metadata of named topics, api: Metadata, versions: [0, 1, 4, 7, 8, 9, 12, 13], body: {topics: [{name: a}, {name: m1}], allowAutoTopicCreation: false}, ignore: [controllerId], because: Apache Kafka names any broker that lives}
- {name: metadata of unknown topics, api: Metadata, versions: [4, 13], body: {topics: [{name: nope}, {name: "no/slash"}, {name: ""}], allowAutoTopicCreation: false}}
- {name: metadata by id, api: Metadata, versions: [12, 13], body: {topics: [{name: null, topicId: "{id:a}"}, {name: null, topicId: "9QAAAAAAAAAAAAAAAAAAAA"}], allowAutoTopicCreation: false}}
- {name: metadata by name and id, api: Metadata, versions: [12, 13], body: {topics: [{name: a, topicId: "{id:a}"}], allowAutoTopicCreation: false}}
- {name: metadata by an id of nothing, api: Metadata, versions: [12, 13], body: {topics: [{name: null}], allowAutoTopicCreation: false}, differs: "Apache Kafka fails inside and answers UNKNOWN_SERVER_ERROR to the whole request, here it is UNKNOWN_TOPIC_ID for the topic"}
- {name: metadata of no topic, api: Metadata, versions: [1, 9, 13], body: {topics: []}}
- {name: metadata of all topics, api: Metadata, versions: [1, 9, 13], body: {topics: null}}
- {name: metadata with operations, api: Metadata, versions: [8, 10, 13], body: {topics: [{name: a}], includeClusterAuthorizedOperations: true, includeTopicAuthorizedOperations: true}}
- {name: describe topics, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: m1}, {name: nope}, {name: "no/slash"}]}}
- {name: describe all topics, api: DescribeTopicPartitions, body: {topics: []}}
- {name: describe topics with a limit, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: b}, {name: m1}], responsePartitionLimit: 1}}
- {name: describe topics with a limit of two, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: b}, {name: m1}], responsePartitionLimit: 2}}
- {name: describe topics with a limit of zero, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: b}], responsePartitionLimit: 0}}
- {name: describe topics with a negative limit, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: b}], responsePartitionLimit: -1}}
- {name: describe topics from a cursor, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: b}, {name: m1}], cursor: {topicName: a, partitionIndex: 1}}}
- {name: describe topics from a cursor at the end of a topic, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: b}, {name: m1}], cursor: {topicName: a, partitionIndex: 2}}}
- {name: describe topics from a cursor between topics, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: b}, {name: m1}], cursor: {topicName: az, partitionIndex: 1}}}
- {name: describe topics from a cursor behind all, api: DescribeTopicPartitions, body: {topics: [{name: a}], cursor: {topicName: zz, partitionIndex: 0}}}
- {name: describe topics from a cursor of an unknown topic, api: DescribeTopicPartitions, body: {topics: [{name: nope}, {name: zope}], cursor: {topicName: nope, partitionIndex: 0}}}
- {name: describe topics from a negative cursor, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: b}], cursor: {topicName: a, partitionIndex: -1}}}
- {name: describe all topics from a cursor, api: DescribeTopicPartitions, body: {topics: [], cursor: {topicName: k16, partitionIndex: 0}, responsePartitionLimit: 3}}
- {name: describe a topic twice, api: DescribeTopicPartitions, body: {topics: [{name: a}, {name: a}]}}

- {name: metadata makes a topic, api: Metadata, versions: [4, 13], body: {topics: [{name: made}, {name: "no/slash"}]}}
- {name: metadata makes no topic whose name collides, api: Metadata, body: {topics: [{name: p_q}]}, differs: "Apache Kafka says for ever that the topic is not known yet, here it is INVALID_TOPIC"}

# ---- CreatePartitions
- {name: partitions are added, api: CreatePartitions, versions: [0, 3], body: {timeoutMs: 10000, topics: [{name: b, count: 2, assignments: null}]}}
- {name: partitions are added by hand, api: CreatePartitions, body: {timeoutMs: 10000, topics: [{name: b, count: 3, assignments: [{brokerIds: [1]}]}]}}
- name: partitions are refused
  api: CreatePartitions
  body:
    timeoutMs: 10000
    topics:
      - {name: nope, count: 2, assignments: null}
      - {name: a, count: 1, assignments: null}
      - {name: b, count: 3, assignments: null}
      - {name: m1, count: 0, assignments: null}
      - {name: d, count: -1, assignments: null}
      - {name: e, count: 2, assignments: [{brokerIds: [9]}]}
      - {name: k1, count: 2, assignments: [{brokerIds: [1, 1]}]}
      - {name: k6, count: 2, assignments: [{brokerIds: [1]}, {brokerIds: [1]}]}
      - {name: k8, count: 2, assignments: [{brokerIds: []}]}
      - {name: p.q, count: 2, assignments: []}
- {name: partitions are validated, api: CreatePartitions, body: {timeoutMs: 10000, validateOnly: true, topics: [{name: a, count: 9, assignments: null}, {name: nope, count: 9, assignments: null}]}}
- {name: partitions twice in one request, api: CreatePartitions, body: {timeoutMs: 10000, topics: [{name: a, count: 7, assignments: null}, {name: a, count: 8, assignments: null}, {name: "", count: 1, assignments: null}]}}
- {name: absurdly many partitions, api: CreatePartitions, body: {timeoutMs: 10000, topics: [{name: a, count: 2147483647, assignments: null}]}}
- {name: no partitions, api: CreatePartitions, body: {timeoutMs: 10000, topics: []}}
- {name: the added partitions, api: Metadata, body: {topics: [{name: a}, {name: b}]}}

# ---- ElectLeaders, reassignments, log directories
- {name: preferred election, api: ElectLeaders, versions: [0, 1, 2], body: {topicPartitions: [{topic: a, partitions: [0, 7, -1]}, {topic: nope, partitions: [0]}]}}
- {name: preferred election of a partition named twice, api: ElectLeaders, body: {topicPartitions: [{topic: a, partitions: [0, 0]}]}}
- {name: unclean election, api: ElectLeaders, versions: [1, 2], body: {electionType: 1, topicPartitions: [{topic: a, partitions: [0, 7]}, {topic: nope, partitions: [0]}]}}
- {name: preferred election of all, api: ElectLeaders, versions: [0, 1, 2], body: {topicPartitions: null}}
- {name: unclean election of all, api: ElectLeaders, versions: [1, 2], body: {electionType: 1, topicPartitions: null}}
- {name: election of none, api: ElectLeaders, versions: [0, 1, 2], body: {topicPartitions: []}}
- {name: election of an unknown type, api: ElectLeaders, versions: [1, 2], body: {electionType: 2, topicPartitions: [{topic: a, partitions: [0]}]}}
- {name: reassign to the same replicas, api: AlterPartitionReassignments, versions: [0, 1], body: {topics: [{name: a, partitions: [{partitionIndex: 0, replicas: [1]}, {partitionIndex: 1, replicas: [1]}]}]}}
- {name: cancel no reassignment, api: AlterPartitionReassignments, versions: [0, 1], body: {topics: [{name: a, partitions: [{partitionIndex: 0, replicas: null}]}]}}
- name: reassign to what cannot be
  api: AlterPartitionReassignments
  versions: [0, 1]
  body:
    topics:
      - {name: a, partitions: [{partitionIndex: 0, replicas: [9]}, {partitionIndex: 1, replicas: [1, 2]}, {partitionIndex: 7, replicas: [1]}]}
      - {name: b, partitions: [{partitionIndex: 0, replicas: []}, {partitionIndex: 1, replicas: [1, 1]}, {partitionIndex: 2, replicas: [-1]}]}
      - {name: nope, partitions: [{partitionIndex: 0, replicas: [1]}, {partitionIndex: 1, replicas: null}]}
- {name: reassign with the factor kept, api: AlterPartitionReassignments, body: {allowReplicationFactorChange: false, topics: [{name: a, partitions: [{partitionIndex: 0, replicas: [1]}, {partitionIndex: 1, replicas: [1, 2]}]}]}}
- {name: reassign nothing, api: AlterPartitionReassignments, body: {topics: []}}
- {name: reassign a partition named twice, api: AlterPartitionReassignments, body: {topics: [{name: a, partitions: [{partitionIndex: 0, replicas: [1]}, {partitionIndex: 0, replicas: [1]}]}]}}
- {name: reassignments of all, api: ListPartitionReassignments, body: {topics: null}}
- {name: reassignments of some, api: ListPartitionReassignments, body: {topics: [{name: a, partitionIndexes: [0, 7]}, {name: nope, partitionIndexes: [0]}]}}
- {name: reassignments of none, api: ListPartitionReassignments, body: {topics: []}}
- {name: replicas to the only directory, api: AlterReplicaLogDirs, versions: [1, 2], body: {dirs: [{path: "{dir}", topics: [{name: a, partitions: [0, 1, 7]}, {name: nope, partitions: [0]}]}]}}
- {name: replicas to an unknown directory, api: AlterReplicaLogDirs, versions: [1, 2], body: {dirs: [{path: /nowhere, topics: [{name: a, partitions: [0]}, {name: nope, partitions: [0]}]}, {path: relative, topics: [{name: b, partitions: [0]}]}]}}
- {name: replicas to a directory with a slash behind it, api: AlterReplicaLogDirs, body: {dirs: [{path: "{dir}/", topics: [{name: a, partitions: [0]}]}]}}
- {name: replicas to two directories, api: AlterReplicaLogDirs, body: {dirs: [{path: /nowhere, topics: [{name: a, partitions: [0]}]}, {path: "{dir}", topics: [{name: a, partitions: [0]}]}]}}
- {name: replicas to no directory, api: AlterReplicaLogDirs, body: {dirs: []}}
- {name: log directories of all, api: DescribeLogDirs, versions: [1, 2, 3, 4, 5], body: {topics: null}, ignore: [usableBytes, totalBytes], because: the disk is in use}
- {name: log directories of some, api: DescribeLogDirs, versions: [1, 5], body: {topics: [{topic: a, partitions: [0, 7]}, {topic: nope, partitions: [0]}]}, ignore: [usableBytes, totalBytes], because: the disk is in use}
- {name: log directories of none, api: DescribeLogDirs, versions: [1, 5], body: {topics: []}, ignore: [usableBytes, totalBytes], because: the disk is in use}

# ---- configurations
- {name: topic configurations, api: DescribeConfigs, versions: [1, 2, 3, 4], body: {resources: [{resourceType: 2, resourceName: k1}], includeSynonyms: true}}
- {name: topic configurations with documentation, api: DescribeConfigs, versions: [3, 4], body: {resources: [{resourceType: 2, resourceName: k1}], includeDocumentation: true}}
- {name: topic configurations of some keys, api: DescribeConfigs, body: {resources: [{resourceType: 2, resourceName: k1, configurationKeys: [retention.ms, nope]}, {resourceType: 2, resourceName: a, configurationKeys: []}]}}
- {name: broker configurations, api: DescribeConfigs, staticInOttla: 'listeners|listener.security.protocol.map|principal.builder.class|ssl\..*|sasl\.(?!kerberos).*', versions: [1, 4], body: {resources: [{resourceType: 4, resourceName: "1"}], includeSynonyms: true}}
- {name: configurations of all brokers, api: DescribeConfigs, versions: [1, 4], body: {resources: [{resourceType: 4, resourceName: ""}], includeSynonyms: true}}
- {name: broker loggers, api: DescribeConfigs, body: {resources: [{resourceType: 8, resourceName: "1", configurationKeys: [nope]}]}}
- {name: all broker loggers, api: DescribeConfigs, body: {resources: [{resourceType: 8, resourceName: "1"}]}, differs: the loggers are Ottla's modules and not Java classes}
- {name: broker loggers of another broker, api: DescribeConfigs, body: {resources: [{resourceType: 8, resourceName: "9"}, {resourceType: 8, resourceName: ""}, {resourceType: 8, resourceName: x}]}}
- {name: group configurations, api: DescribeConfigs, body: {resources: [{resourceType: 32, resourceName: g1}], includeSynonyms: true}}
- {name: client metrics configurations, api: DescribeConfigs, body: {resources: [{resourceType: 16, resourceName: m1}], includeSynonyms: true}}
- {name: configurations of what is not, api: DescribeConfigs, body: {resources: [{resourceType: 2, resourceName: nope}, {resourceType: 2, resourceName: "no/slash"}, {resourceType: 2, resourceName: ""}, {resourceType: 4, resourceName: "9"}, {resourceType: 4, resourceName: x}, {resourceType: 32, resourceName: ""}, {resourceType: 16, resourceName: ""}]}}
- {name: configurations of an unknown type, api: DescribeConfigs, body: {resources: [{resourceType: 77, resourceName: a}, {resourceType: 2, resourceName: a, configurationKeys: [retention.ms]}]}}
- {name: configurations of type 0, api: DescribeConfigs, body: {resources: [{resourceType: 0, resourceName: a}]}}
- {name: configurations of a topic named twice, api: DescribeConfigs, body: {resources: [{resourceType: 2, resourceName: a, configurationKeys: [retention.ms]}, {resourceType: 2, resourceName: a, configurationKeys: [retention.ms]}]}}
- {name: values of a topic's keys, api: ConfigValues, body: {resourceType: 2, resourceName: a, values: &values ["", x, "-1", "0", "1", "-2", "-3", "2", "100", "99999999999", "9223372036854775807", "9223372036854775808", "true", "TRUE", "yes", " 5 ", "1.5", "0.5", "a,b", "*", "1:1"]}}
- {name: values of a group's keys, api: ConfigValues, body: {resourceType: 32, resourceName: g1, values: *values}, ignore: [errors.deadletterqueue.topic.name], because: Apache Kafka takes names that no topic can have}
- {name: values of a subscription's keys, api: ConfigValues, body: {resourceType: 16, resourceName: m1, values: *values}}
- {name: values of a broker's keys, api: ConfigValues, body: {resourceType: 4, resourceName: "1", values: *values}, ignore: [log.flush.interval.ms, log.retention.ms, "ssl.*", "sasl.*"], because: Apache Kafka takes defaults of topics that no topic would take and changes TLS and SASL keys dynamically}
- {name: values of all brokers' keys, api: ConfigValues, body: {resourceType: 4, resourceName: "", values: *values}, ignore: [log.flush.interval.ms, log.retention.ms], because: Apache Kafka takes defaults of topics that no topic would take}
- name: incremental changes of topics
  api: IncrementalAlterConfigs
  versions: [0, 1]
  body:
    resources:
      - {resourceType: 2, resourceName: a, configs: [{name: retention.ms, configOperation: 0, value: "5000"}, {name: cleanup.policy, configOperation: 2, value: compact}]}
      - {resourceType: 2, resourceName: b, configs: [{name: retention.ms, configOperation: 0, value: null}]}
      - {resourceType: 2, resourceName: nope, configs: [{name: retention.ms, configOperation: 0, value: "1"}]}
      - {resourceType: 2, resourceName: "", configs: [{name: retention.ms, configOperation: 0, value: "1"}]}
      - {resourceType: 2, resourceName: d, configs: [{name: retention.ms, configOperation: 0, value: x}]}
      - {resourceType: 2, resourceName: e, configs: [{name: retention.ms, configOperation: 2, value: "1"}]}
      - {resourceType: 2, resourceName: k6, configs: [{name: nope, configOperation: 0, value: "1"}]}
      - {resourceType: 2, resourceName: k8, configs: [{name: nope, configOperation: 1, value: null}]}
      - {resourceType: 2, resourceName: k16, configs: [{name: nope, configOperation: 2, value: "1"}]}
      - {resourceType: 2, resourceName: k18, configs: [{name: cleanup.policy, configOperation: 3, value: delete}]}
      - {resourceType: 2, resourceName: m1, configs: [{name: cleanup.policy, configOperation: 2, value: nope}]}
      - {resourceType: 2, resourceName: p.q, configs: [{name: retention.ms, configOperation: 1, value: "7"}]}
- name: a change of an unknown kind
  api: IncrementalAlterConfigs
  body: {resources: [{resourceType: 2, resourceName: k13, configs: [{name: retention.ms, configOperation: 9, value: "1"}]}]}
  differs: Apache Kafka fails inside and answers UNKNOWN_SERVER_ERROR, here it is INVALID_REQUEST
- {name: topics after the incremental changes, api: DescribeConfigs, body: {resources: [{resourceType: 2, resourceName: a}, {resourceType: 2, resourceName: k18}, {resourceType: 2, resourceName: k8}], includeSynonyms: true}}
- {name: subtract from a list, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 2, resourceName: a, configs: [{name: cleanup.policy, configOperation: 3, value: "delete,nope"}]}]}}
- {name: append to a list what it has, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 2, resourceName: a, configs: [{name: cleanup.policy, configOperation: 2, value: "compact,delete"}]}]}}
- {name: throttled replicas are appended, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 2, resourceName: b, configs: [{name: leader.replication.throttled.replicas, configOperation: 2, value: "0:1"}]}]}}
- {name: throttled replicas are appended again, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 2, resourceName: b, configs: [{name: leader.replication.throttled.replicas, configOperation: 2, value: "1:1,0:1"}]}]}}
- {name: lists after that, api: DescribeConfigs, body: {resources: [{resourceType: 2, resourceName: a, configurationKeys: [cleanup.policy]}, {resourceType: 2, resourceName: b, configurationKeys: [leader.replication.throttled.replicas]}], includeSynonyms: true}}
- {name: a key twice, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 2, resourceName: a, configs: [{name: cleanup.policy, configOperation: 2, value: compact}, {name: cleanup.policy, configOperation: 3, value: delete}]}]}}
- {name: validate only, api: IncrementalAlterConfigs, body: {validateOnly: true, resources: [{resourceType: 2, resourceName: a, configs: [{name: retention.ms, configOperation: 0, value: "77"}]}, {resourceType: 2, resourceName: b, configs: [{name: retention.ms, configOperation: 0, value: x}]}]}}
- name: incremental changes of brokers
  api: IncrementalAlterConfigs
  body:
    resources:
      - {resourceType: 4, resourceName: "1", configs: [{name: log.retention.ms, configOperation: 0, value: "9000000"}]}
      - {resourceType: 4, resourceName: "", configs: [{name: log.cleaner.threads, configOperation: 0, value: "2"}]}
- {name: a key that cannot change, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configs: [{name: node.id, configOperation: 0, value: "2"}]}]}}
- {name: a key that cannot change for all, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "", configs: [{name: num.partitions, configOperation: 0, value: "2"}]}]}}
- {name: a bad value for a broker, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configs: [{name: log.retention.ms, configOperation: 0, value: x}]}]}}
- {name: a bad value for all brokers, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "", configs: [{name: log.cleaner.threads, configOperation: 0, value: "-4"}]}]}}
- {name: an unknown key for a broker, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configs: [{name: my.own.key, configOperation: 0, value: "x"}]}]}}
- {name: a key of one broker for all, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "", configs: [{name: ssl.keystore.location, configOperation: 0, value: "/x"}]}]}}
- {name: append to a list of a broker, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configs: [{name: log.cleanup.policy, configOperation: 2, value: compact}]}]}}
- {name: other brokers, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "9", configs: [{name: log.retention.ms, configOperation: 0, value: "1"}]}, {resourceType: 4, resourceName: x, configs: [{name: log.retention.ms, configOperation: 0, value: "1"}]}]}}
- {name: broker configurations after the changes, api: DescribeConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configurationKeys: [log.retention.ms, log.cleaner.threads, my.own.key, log.cleanup.policy, log.retention.hours, log.retention.minutes]}], includeSynonyms: true}}
- {name: configurations of all brokers after the changes, api: DescribeConfigs, body: {resources: [{resourceType: 4, resourceName: ""}], includeSynonyms: true}}
- {name: a topic with a broker's changed default, api: DescribeConfigs, body: {resources: [{resourceType: 2, resourceName: b, configurationKeys: [retention.ms, cleanup.policy]}], includeSynonyms: true}}
- {name: a broker's key is deleted, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configs: [{name: log.retention.ms, configOperation: 1, value: null}, {name: my.own.key, configOperation: 1, value: null}, {name: log.cleanup.policy, configOperation: 1, value: null}]}, {resourceType: 4, resourceName: "", configs: [{name: log.cleaner.threads, configOperation: 1, value: null}]}]}}
- {name: a logger's level, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 8, resourceName: "1", configs: [{name: org.apache.kafka, configOperation: 0, value: NOPE}]}]}}
- {name: the level of an unknown logger, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 8, resourceName: "1", configs: [{name: some.logger, configOperation: 0, value: DEBUG}]}]}}
- {name: the level of an unknown logger is deleted, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 8, resourceName: "1", configs: [{name: some.logger, configOperation: 1, value: null}]}]}}
- {name: the root logger's level, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 8, resourceName: "1", configs: [{name: root, configOperation: 0, value: INFO}]}]}}
- {name: the root logger, api: DescribeConfigs, versions: [1, 4], body: {resources: [{resourceType: 8, resourceName: "1", configurationKeys: [root]}], includeSynonyms: true}}
- {name: an unknown level, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 8, resourceName: "1", configs: [{name: root, configOperation: 0, value: debug}]}]}}
- {name: the root logger's level is deleted, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 8, resourceName: "1", configs: [{name: root, configOperation: 1, value: null}]}]}}
- {name: a level is appended, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 8, resourceName: "1", configs: [{name: root, configOperation: 2, value: INFO}]}]}}
- {name: a logger of another broker, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 8, resourceName: "9", configs: [{name: org.apache.kafka, configOperation: 0, value: DEBUG}]}, {resourceType: 8, resourceName: "", configs: [{name: org.apache.kafka, configOperation: 0, value: DEBUG}]}]}}
- name: incremental changes of groups
  api: IncrementalAlterConfigs
  body:
    resources:
      - {resourceType: 32, resourceName: g1, configs: [{name: consumer.session.timeout.ms, configOperation: 0, value: "50000"}]}
      - {resourceType: 32, resourceName: g2, configs: [{name: consumer.session.timeout.ms, configOperation: 0, value: "1"}]}
      - {resourceType: 32, resourceName: g3, configs: [{name: consumer.session.timeout.ms, configOperation: 0, value: x}]}
      - {resourceType: 32, resourceName: g4, configs: [{name: nope, configOperation: 0, value: "1"}]}
      - {resourceType: 32, resourceName: "", configs: [{name: consumer.session.timeout.ms, configOperation: 0, value: "50000"}]}
      - {resourceType: 32, resourceName: g5, configs: [{name: share.auto.offset.reset, configOperation: 0, value: "by_duration:PT1H"}]}
      - {resourceType: 32, resourceName: g6, configs: [{name: share.auto.offset.reset, configOperation: 0, value: "sometime"}]}
- {name: group configurations after the changes, api: DescribeConfigs, body: {resources: [{resourceType: 32, resourceName: g1}, {resourceType: 32, resourceName: g5}], includeSynonyms: true}}
- name: incremental changes of client metrics
  api: IncrementalAlterConfigs
  body:
    resources:
      - {resourceType: 16, resourceName: m1, configs: [{name: interval.ms, configOperation: 0, value: "1000"}, {name: metrics, configOperation: 0, value: "org.apache."}, {name: match, configOperation: 0, value: "client_id=x.*,client_software_name=y"}]}
      - {resourceType: 16, resourceName: m2, configs: [{name: interval.ms, configOperation: 0, value: "1"}]}
      - {resourceType: 16, resourceName: m3, configs: [{name: interval.ms, configOperation: 0, value: x}]}
      - {resourceType: 16, resourceName: m4, configs: [{name: nope, configOperation: 0, value: "1"}]}
      - {resourceType: 16, resourceName: m5, configs: [{name: match, configOperation: 0, value: "nope=1"}]}
      - {resourceType: 16, resourceName: "", configs: [{name: interval.ms, configOperation: 0, value: "1000"}]}
- name: a client metrics pattern that is no regular expression
  api: IncrementalAlterConfigs
  body: {validateOnly: true, resources: [{resourceType: 16, resourceName: m6, configs: [{name: match, configOperation: 0, value: "client_id=("}]}]}
  differs: patterns are kept and judged by whoever matches clients with them, in Java's dialect; nothing does here yet
- {name: client metrics after the changes, api: DescribeConfigs, body: {resources: [{resourceType: 16, resourceName: m1}], includeSynonyms: true}}
- {name: changes of an unknown type, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 77, resourceName: a, configs: [{name: x, configOperation: 0, value: "1"}]}]}}
- {name: a resource twice, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 2, resourceName: a, configs: [{name: retention.ms, configOperation: 0, value: "1"}]}, {resourceType: 2, resourceName: a, configs: [{name: retention.ms, configOperation: 0, value: "2"}]}]}}
- {name: no incremental changes, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 2, resourceName: a, configs: []}, {resourceType: 2, resourceName: nope, configs: []}]}}
- name: whole configurations
  api: AlterConfigs
  versions: [0, 1, 2]
  body:
    resources:
      - {resourceType: 2, resourceName: a, configs: [{name: max.message.bytes, value: "2000"}]}
      - {resourceType: 2, resourceName: b, configs: [{name: retention.ms, value: null}]}
      - {resourceType: 2, resourceName: nope, configs: [{name: retention.ms, value: "1"}]}
      - {resourceType: 2, resourceName: d, configs: [{name: retention.ms, value: x}]}
      - {resourceType: 2, resourceName: e, configs: [{name: nope, value: "1"}]}
      - {resourceType: 2, resourceName: k1, configs: []}
      - {resourceType: 32, resourceName: g1, configs: []}
      - {resourceType: 16, resourceName: m1, configs: []}
- {name: whole configurations of brokers, api: AlterConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configs: [{name: log.retention.ms, value: "9000001"}]}, {resourceType: 4, resourceName: "", configs: []}, {resourceType: 8, resourceName: "1", configs: [{name: kafka, value: INFO}]}, {resourceType: 77, resourceName: x, configs: []}]}}
- {name: a whole configuration is validated, api: AlterConfigs, body: {validateOnly: true, resources: [{resourceType: 2, resourceName: a, configs: [{name: retention.ms, value: "1"}]}]}}
- {name: a whole configuration with a key twice, api: AlterConfigs, body: {resources: [{resourceType: 2, resourceName: a, configs: [{name: retention.ms, value: "1"}, {name: retention.ms, value: "2"}]}]}}
- {name: after the whole configurations, api: DescribeConfigs, body: {resources: [{resourceType: 2, resourceName: a}, {resourceType: 2, resourceName: k1}, {resourceType: 4, resourceName: "1", configurationKeys: [log.retention.ms]}, {resourceType: 32, resourceName: g1}], includeSynonyms: true}}
- {name: a broker goes back, api: AlterConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configs: []}]}}
- {name: resources with a configuration, api: ListConfigResources, versions: [0, 1], body: {}}
- {name: resources of types, api: ListConfigResources, body: {resourceTypes: [2, 16]}}
- {name: resources of groups and brokers, api: ListConfigResources, body: {resourceTypes: [32, 4, 8]}}
- {name: resources of an unknown type, api: ListConfigResources, body: {resourceTypes: [2, 77]}}
- {name: resources of type 0, api: ListConfigResources, body: {resourceTypes: [0]}}

# ---- the cluster
- {name: the cluster, api: DescribeCluster, versions: [0, 1, 2], body: {}, ignore: [controllerId], because: Apache Kafka names any broker that lives}
- {name: the cluster with operations, api: DescribeCluster, versions: [0, 2], body: {includeClusterAuthorizedOperations: true, includeFencedBrokers: true}}
- {name: the cluster's controllers, api: DescribeCluster, versions: [1, 2], body: {endpointType: 2}}
- {name: the cluster's unknowns, api: DescribeCluster, versions: [1, 2], body: {endpointType: 7}}
- {name: the quorum, api: DescribeQuorum, versions: [0, 1, 2], body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0}]}]}, ignore: [highWatermark, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp, replicaDirectoryId, leaderEpoch], because: logs and clocks go on}
- {name: the quorum of other partitions, api: DescribeQuorum, versions: [0, 2], body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 1}]}]}}
- {name: the quorum of other topics, api: DescribeQuorum, versions: [0, 2], body: {topics: [{topicName: a, partitions: [{partitionIndex: 0}]}]}}
- {name: the quorum of nothing, api: DescribeQuorum, versions: [0, 2], body: {topics: []}}
- {name: a feature that is unknown, api: UpdateFeatures, versions: [0, 1, 2], body: {featureUpdates: [{feature: nope, maxVersionLevel: 1}]}}
- {name: a feature level that is unknown, api: UpdateFeatures, versions: [0, 1, 2], body: {featureUpdates: [{feature: metadata.version, maxVersionLevel: 99}]}}
- {name: a feature level that is negative, api: UpdateFeatures, versions: [0, 1, 2], body: {featureUpdates: [{feature: metadata.version, maxVersionLevel: -1}]}}
- {name: a feature stays, api: UpdateFeatures, versions: [0, 1, 2], body: {featureUpdates: [{feature: metadata.version, maxVersionLevel: 33}]}}
- {name: a downgrade without saying so, api: UpdateFeatures, versions: [1, 2], body: {validateOnly: true, featureUpdates: [{feature: metadata.version, maxVersionLevel: 29, upgradeType: 1}]}}
- {name: a safe downgrade, api: UpdateFeatures, versions: [1, 2], body: {validateOnly: true, featureUpdates: [{feature: metadata.version, maxVersionLevel: 28, upgradeType: 2}]}}
- {name: an unsafe downgrade, api: UpdateFeatures, versions: [1, 2], body: {validateOnly: true, featureUpdates: [{feature: metadata.version, maxVersionLevel: 20, upgradeType: 3}]}}
- {name: an unknown type of upgrade, api: UpdateFeatures, versions: [1, 2], body: {validateOnly: true, featureUpdates: [{feature: metadata.version, maxVersionLevel: 33, upgradeType: 9}]}}
- {name: no features, api: UpdateFeatures, versions: [0, 1, 2], body: {featureUpdates: []}}
- {name: several features, api: UpdateFeatures, versions: [1, 2], body: {validateOnly: true, featureUpdates: [{feature: metadata.version, maxVersionLevel: 33}, {feature: nope, maxVersionLevel: 1}]}}

# ---- logs
- name: special offsets
  api: ListOffsets
  versions: [1, 4, 5, 6]
  body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -1}]}, {name: b, partitions: [{partitionIndex: 0, timestamp: -2}]}, {name: m1, partitions: [{partitionIndex: 0, timestamp: 5}]}]}
- {name: "special offset -3", api: ListOffsets, versions: [6, 7, 11], body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -3}]}]}}
- {name: "special offset -4", api: ListOffsets, versions: [7, 8, 11], body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -4}]}]}}
- {name: "special offset -5", api: ListOffsets, versions: [8, 9, 11], body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -5}]}]}}
- {name: "special offset -6", api: ListOffsets, versions: [10, 11], body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -6}]}]}}
- {name: "special offset -7", api: ListOffsets, versions: [1, 11], body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -7}]}]}}
- {name: offsets of what is not, api: ListOffsets, versions: [1, 11], body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 7, timestamp: -1}, {partitionIndex: -1, timestamp: -1}]}, {name: nope, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: offsets of a partition named twice, api: ListOffsets, versions: [1, 11], body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -1}, {partitionIndex: 0, timestamp: -2}]}]}}
- {name: offsets with a leader epoch, api: ListOffsets, versions: [4, 11], body: {replicaId: -1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -1, currentLeaderEpoch: 0}, {partitionIndex: 1, timestamp: -1, currentLeaderEpoch: 9}]}]}}
- {name: offsets of committed transactions, api: ListOffsets, versions: [2, 11], body: {replicaId: -1, isolationLevel: 1, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: offsets for a follower that is none, api: ListOffsets, versions: [11], body: {replicaId: 9, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: offsets for a debugging client, api: ListOffsets, versions: [1, 11], body: {replicaId: -2, topics: [{name: a, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: offsets of nothing, api: ListOffsets, versions: [1, 11], body: {replicaId: -1, topics: []}}
- {name: ends of leader epochs, api: OffsetForLeaderEpoch, versions: [2, 3, 4], body: {topics: [{topic: a, partitions: [{partition: 0, leaderEpoch: 0}, {partition: 1, leaderEpoch: 5}, {partition: 7, leaderEpoch: 0}]}, {topic: nope, partitions: [{partition: 0, leaderEpoch: 0}]}]}}
- {name: ends of leader epochs of another leader, api: OffsetForLeaderEpoch, versions: [2, 4], body: {topics: [{topic: a, partitions: [{partition: 0, currentLeaderEpoch: 9, leaderEpoch: 0}, {partition: 1, currentLeaderEpoch: 0, leaderEpoch: -1}]}]}}
- {name: fetch without a session, api: Fetch, versions: [4, 7, 11, 12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: a, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 1000}, {partition: 7, fetchOffset: 0, partitionMaxBytes: 1000}]}, {topic: nope, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: fetch by id, api: Fetch, versions: [13, 15, 16, 17, 18], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:a}", partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 1000}]}, {topicId: "{id:b}", partitions: [{partition: 7, fetchOffset: 0, partitionMaxBytes: 1000}]}, {topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: fetch out of range, api: Fetch, versions: [4, 12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: a, partitions: [{partition: 0, fetchOffset: 5, partitionMaxBytes: 1000}, {partition: 1, fetchOffset: -1, partitionMaxBytes: 1000}]}]}}
- {name: fetch from another leader, api: Fetch, versions: [9, 12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: a, partitions: [{partition: 0, currentLeaderEpoch: 9, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: fetch with a diverging epoch, api: Fetch, versions: [12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: a, partitions: [{partition: 0, lastFetchedEpoch: 5, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: fetch with an unknown session, api: Fetch, versions: [7, 12, 18], body: {maxWaitMs: 1, minBytes: 0, sessionId: 77, sessionEpoch: 3}}
- {name: fetch with an epoch without a session, api: Fetch, versions: [7, 12, 18], body: {maxWaitMs: 1, minBytes: 0, sessionId: 0, sessionEpoch: 3}}
- {name: fetch nothing, api: Fetch, versions: [4, 12, 18], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1}}
- {name: fetch what is committed, api: Fetch, versions: [4, 12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, isolationLevel: 1, topics: [{topic: a, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: fetch as a follower that is none, api: Fetch, versions: [12], body: {replicaId: 9, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: a, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: compacted topics have leaders, api: ListOffsets, awaited: true, body: {replicaId: -1, topics: [{name: k6, partitions: [{partitionIndex: 0, timestamp: -1}]}, {name: k8, partitions: [{partitionIndex: 0, timestamp: -1}]}, {name: k18, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: records are deleted, api: DeleteRecords, versions: [0, 1, 2], body: {timeoutMs: 1000, topics: [{name: a, partitions: [{partitionIndex: 0, offset: -1}, {partitionIndex: 1, offset: 5}, {partitionIndex: 7, offset: 0}]}, {name: nope, partitions: [{partitionIndex: 0, offset: 0}]}, {name: b, partitions: [{partitionIndex: 0, offset: -2}]}, {name: k18, partitions: [{partitionIndex: 0, offset: 0}]}]}}
- {name: records of a compacted topic, api: DeleteRecords, body: {timeoutMs: 1000, topics: [{name: k6, partitions: [{partitionIndex: 0, offset: 0}]}, {name: k8, partitions: [{partitionIndex: 0, offset: 0}]}]}}
- {name: records of nothing, api: DeleteRecords, body: {timeoutMs: 1000, topics: []}}

# ---- records
# The records have old timestamps, and retention may run between any two requests.
- {name: topics for records, api: CreateTopics, body: {topics: [{name: r, numPartitions: 4, replicationFactor: 1, configs: [{name: retention.ms, value: "-1"}]}, {name: keyed, numPartitions: 1, replicationFactor: 1, configs: [{name: retention.ms, value: "-1"}, {name: cleanup.policy, value: compact}]}, {name: stamped, numPartitions: 1, replicationFactor: 1, configs: [{name: retention.ms, value: "-1"}, {name: message.timestamp.type, value: LogAppendTime}]}, {name: small, numPartitions: 1, replicationFactor: 1, configs: [{name: retention.ms, value: "-1"}, {name: max.message.bytes, value: "100"}]}, {name: zipped, numPartitions: 1, replicationFactor: 1, configs: [{name: retention.ms, value: "-1"}, {name: compression.type, value: gzip}]}]}}
- {name: their leaders are there, api: ListOffsets, awaited: true, body: {replicaId: -1, topics: [{name: r, partitions: [{partitionIndex: 0, timestamp: -1}, {partitionIndex: 1, timestamp: -1}, {partitionIndex: 2, timestamp: -1}, {partitionIndex: 3, timestamp: -1}]}, {name: keyed, partitions: [{partitionIndex: 0, timestamp: -1}]}, {name: stamped, partitions: [{partitionIndex: 0, timestamp: -1}]}, {name: small, partitions: [{partitionIndex: 0, timestamp: -1}]}, {name: zipped, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: produce, api: Produce, versions: [3, 5, 7, 8, 9, 10, 11, 12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 0, records: {values: [a, b, c], timestamp: 1000000}}]}]}}
- {name: produce by id, api: Produce, versions: [13], body: {acks: 1, timeoutMs: 1000, topicData: [{topicId: "{id:r}", partitionData: [{index: 1, records: {values: [a], codec: lz4}}]}, {topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitionData: [{index: 0, records: {values: [a]}}]}]}}
- {name: produce to what is not, api: Produce, versions: [3, 12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 7, records: {values: [a]}}, {index: 2, records: {values: [a], codec: gzip}}]}, {name: nope, partitionData: [{index: 0, records: {values: [a]}}]}]}}
- {name: produce with other acks, api: Produce, versions: [3, 8, 12], body: {acks: 2, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 0, records: {values: [a]}}]}]}}
- {name: produce to the offsets of groups, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: __consumer_offsets, partitionData: [{index: 0, records: {values: [a]}}]}]}}
- {name: produce a broken checksum, api: Produce, versions: [3, 12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 3, records: {values: [a], flip: 66}}]}]}, ignore: [errorMessage], because: every refusal has a sentence here}
- {name: produce what changed its checksum, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 3, records: {values: [a], flip: 18}}]}]}, ignore: [errorMessage], because: every refusal has a sentence here}
- {name: produce a cut batch, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 3, records: {values: [a, b], cut: 3}}]}]}, ignore: [errorMessage], because: every refusal has a sentence here}
- {name: produce two batches, api: Produce, versions: [3, 12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 3, records: {values: [a], copies: 2}}]}]}, ignore: [errorMessage], because: every refusal has a sentence here}
- {name: produce the format before, api: Produce, versions: [3, 12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 3, records: {values: [a], magic: 1}}]}]}, ignore: [errorMessage], because: every refusal has a sentence here}
- {name: produce zstd too early, api: Produce, versions: [3, 6, 7], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 3, records: {values: [a], codec: zstd}}]}]}}
- {name: produce from another offset, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 3, records: {values: [a, b], offset: 5}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: produce without a key to a compacted topic, api: Produce, versions: [7, 8, 12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: keyed, partitionData: [{index: 0, records: {values: [a, b]}}]}]}, ignore: [logStartOffset], because: no refusal tells here where the log starts}
- {name: produce with a key to a compacted topic, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: keyed, partitionData: [{index: 0, records: {values: [a, b], key: k}}]}]}}
- {name: produce what is stamped by the broker, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: stamped, partitionData: [{index: 0, records: {values: [a, b]}}]}]}, ignore: [logAppendTimeMs], because: clocks go on}
- {name: produce too much, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: small, partitionData: [{index: 0, records: {values: [aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa]}}]}]}, ignore: [errorMessage], because: every refusal has a sentence here}
- {name: produce into the future, api: Produce, versions: [7, 12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 3, records: {values: [a, b], timestamp: 99000000000000}}]}]}, ignore: [logStartOffset, recordErrors], because: the batch is judged by its largest timestamp and its records are not read}
- {name: produce what is recompressed, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: zipped, partitionData: [{index: 0, records: {values: [a, b], timestamp: 5}}]}]}}
- {name: a topic for batches that need correction, api: CreateTopics, body: {topics: [{name: corrected, numPartitions: 1, replicationFactor: 1, configs: [{name: retention.ms, value: "-1"}]}]}}
- {name: its leader is elected, api: ListOffsets, awaited: true, body: {replicaId: -1, topics: [{name: corrected, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: produce without a maximum timestamp, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: corrected, partitionData: [{index: 0, records: {values: [a, b], timestamp: 1700000001000, patch: {"35": ffffffffffffffff}}}]}]}}
- {name: produce a compressed batch without a maximum timestamp, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: corrected, partitionData: [{index: 0, records: {values: [a, b], codec: gzip, timestamp: 1700000002000, patch: {"35": ffffffffffffffff}}}]}]}}
- {name: produce a maximum timestamp far beyond the records, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: corrected, partitionData: [{index: 0, records: {values: [a, b], codec: zstd, timestamp: 1700000003000, patch: {"35": 7fffffffffffffff}}}]}]}}
- {name: "corrected batches are found by timestamp 1700000001001", api: ListOffsets, body: {replicaId: -1, topics: [{name: corrected, partitions: [{partitionIndex: 0, timestamp: 1700000001001}]}]}}
- {name: "corrected batches are found by timestamp 1700000001500", api: ListOffsets, body: {replicaId: -1, topics: [{name: corrected, partitions: [{partitionIndex: 0, timestamp: 1700000001500}]}]}}
- {name: "corrected batches are found by timestamp -3", api: ListOffsets, body: {replicaId: -1, topics: [{name: corrected, partitions: [{partitionIndex: 0, timestamp: -3}]}]}}
- {name: produce more records than the header counts, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: corrected, partitionData: [{index: 0, records: {values: [a, b], patch: {"23": "00000000", "57": "00000001"}}}]}]}, ignore: [errorMessage, logStartOffset], because: a rejected batch always has an error message and no log start offset}
- {name: produce a body that is not gzip, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: corrected, partitionData: [{index: 0, records: {values: [a, b], patch: {"21": "0001"}}}]}]}, differs: Kafka returns UNKNOWN_SERVER_ERROR for data that does not decompress}
- {name: produce in a transaction without its id, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 3, records: {values: [a], transactional: true, producerId: 900000, epoch: 0, sequence: 0}}]}]}}
- {name: produce with a sequence, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 2, records: {values: [a, b], producerId: 900001, epoch: 0, sequence: 0}}]}]}}
- {name: produce the same sequence again, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 2, records: {values: [a, b], producerId: 900001, epoch: 0, sequence: 0}}]}]}}
- {name: produce with a gap in the sequence, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 2, records: {values: [a], producerId: 900001, epoch: 0, sequence: 7}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: produce a part of a sequence again, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 2, records: {values: [a], producerId: 900001, epoch: 0, sequence: 1}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: produce with a new epoch in the middle, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 2, records: {values: [a], producerId: 900001, epoch: 1, sequence: 4}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: produce with a new epoch, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 2, records: {values: [a], producerId: 900001, epoch: 1, sequence: 0}}]}]}}
- {name: produce with the epoch before, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 2, records: {values: [a], producerId: 900001, epoch: 0, sequence: 2}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: produce a sequence without what was before, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: r, partitionData: [{index: 2, records: {values: [a], producerId: 900002, epoch: 3, sequence: 9}}]}]}}
- {name: fetch what was produced, api: Fetch, versions: [4, 11, 12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: r, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 100000}, {partition: 1, fetchOffset: 0, partitionMaxBytes: 100000}, {partition: 2, fetchOffset: 0, partitionMaxBytes: 100000}, {partition: 3, fetchOffset: 0, partitionMaxBytes: 100000}]}]}}
- {name: fetch what other topics have, api: Fetch, versions: [12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: keyed, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 100000}]}, {topic: small, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 100000}]}]}}
- {name: fetch from the middle of a batch, api: Fetch, versions: [12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: r, partitions: [{partition: 0, fetchOffset: 4, partitionMaxBytes: 100000}]}]}}
- {name: fetch one batch when less fits, api: Fetch, versions: [4, 12], body: {maxWaitMs: 1, minBytes: 0, maxBytes: 1, sessionEpoch: -1, topics: [{topic: r, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 1}, {partition: 1, fetchOffset: 0, partitionMaxBytes: 1}]}]}}
- {name: fetch from the end, api: Fetch, versions: [12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: r, partitions: [{partition: 0, fetchOffset: 24, partitionMaxBytes: 1000}]}]}}
- {name: fetch from behind the end, api: Fetch, versions: [12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: r, partitions: [{partition: 0, fetchOffset: 25, partitionMaxBytes: 1000}]}]}}
- {name: fetch in a new session, api: Fetch, versions: [12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: 0, topics: [{topic: r, partitions: [{partition: 0, fetchOffset: 24, partitionMaxBytes: 1000}]}]}, ignore: [sessionId], because: ids are drawn}
- {name: ends of logs, api: ListOffsets, versions: [1, 4, 11], body: {replicaId: -1, topics: [{name: r, partitions: [{partitionIndex: 0, timestamp: -1}, {partitionIndex: 1, timestamp: -2}, {partitionIndex: 2, timestamp: -1}]}]}}
- {name: offsets by time, api: ListOffsets, versions: [1, 4, 11], body: {replicaId: -1, topics: [{name: r, partitions: [{partitionIndex: 0, timestamp: 1000001}, {partitionIndex: 1, timestamp: 0}, {partitionIndex: 2, timestamp: 1700000000001}]}]}}
- {name: offsets by a time before all, api: ListOffsets, versions: [11], body: {replicaId: -1, topics: [{name: r, partitions: [{partitionIndex: 0, timestamp: 0}]}]}}
- {name: the largest time, api: ListOffsets, versions: [7, 11], body: {replicaId: -1, topics: [{name: r, partitions: [{partitionIndex: 0, timestamp: -3}, {partitionIndex: 1, timestamp: -3}, {partitionIndex: 2, timestamp: -3}, {partitionIndex: 3, timestamp: -3}]}]}}
- {name: local and tiered offsets, api: ListOffsets, versions: [11], body: {replicaId: -1, topics: [{name: r, partitions: [{partitionIndex: 0, timestamp: -4}, {partitionIndex: 1, timestamp: -5}, {partitionIndex: 2, timestamp: -6}]}]}}
- {name: ends of leader epochs with records, api: OffsetForLeaderEpoch, versions: [2, 4], body: {topics: [{topic: r, partitions: [{partition: 0, leaderEpoch: 0}, {partition: 1, leaderEpoch: 5}, {partition: 2, leaderEpoch: -1}]}]}}
- {name: fetch with an epoch behind the log's, api: Fetch, versions: [12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: r, partitions: [{partition: 0, lastFetchedEpoch: 0, fetchOffset: 24, partitionMaxBytes: 1000}, {partition: 1, lastFetchedEpoch: 0, fetchOffset: 5, partitionMaxBytes: 1000}]}]}}
- {name: delete records, api: DeleteRecords, body: {timeoutMs: 1000, topics: [{name: r, partitions: [{partitionIndex: 0, offset: 4}, {partitionIndex: 1, offset: -1}, {partitionIndex: 2, offset: 99}]}, {name: keyed, partitions: [{partitionIndex: 0, offset: 1}]}]}}
- {name: delete records that are gone, api: DeleteRecords, body: {timeoutMs: 1000, topics: [{name: r, partitions: [{partitionIndex: 0, offset: 2}]}]}}
- {name: fetch what was deleted, api: Fetch, versions: [12], body: {maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: r, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 1000}, {partition: 1, fetchOffset: 1, partitionMaxBytes: 1000}]}]}}
- {name: starts of logs after the deletion, api: ListOffsets, versions: [1, 11], body: {replicaId: -1, topics: [{name: r, partitions: [{partitionIndex: 0, timestamp: -2}, {partitionIndex: 1, timestamp: -2}]}]}}
- {name: times after the deletion, api: ListOffsets, versions: [11], body: {replicaId: -1, topics: [{name: r, partitions: [{partitionIndex: 0, timestamp: 0}, {partitionIndex: 1, timestamp: 0}]}]}}
- {name: log directories with records, api: DescribeLogDirs, body: {topics: [{topic: r, partitions: [0, 1, 2, 3]}, {topic: keyed, partitions: [0]}]}, ignore: [usableBytes, totalBytes], because: the disk is in use}

# ---- groups
- {name: the first coordinator, api: FindCoordinator, awaited: true, body: {keyType: 0, coordinatorKeys: [g1]}}
- {name: a coordinator is there, api: OffsetFetch, versions: [7], awaited: true, body: {groupId: g1, topics: null}}
- {name: coordinators, api: FindCoordinator, versions: [4, 5, 6], body: {keyType: 0, coordinatorKeys: [g1, ""]}}
- {name: a coordinator, api: FindCoordinator, versions: [0, 1, 2, 3], body: {key: g1}}
- {name: a coordinator of an unknown kind, api: FindCoordinator, versions: [1, 4, 6], body: {keyType: 9, key: g1, coordinatorKeys: []}}
- {name: offsets are committed, api: OffsetCommit, versions: [2, 5, 8, 9], body: {groupId: g1, generationIdOrMemberEpoch: -1, memberId: "", topics: [{name: a, partitions: [{partitionIndex: 0, committedOffset: 5, committedMetadata: m}, {partitionIndex: 7, committedOffset: 5}]}, {name: nope, partitions: [{partitionIndex: 0, committedOffset: 5}]}]}}
- {name: offsets are committed by id, api: OffsetCommit, versions: [10], body: {groupId: g1, generationIdOrMemberEpoch: -1, memberId: "", topics: [{topicId: "{id:a}", partitions: [{partitionIndex: 1, committedOffset: 6, committedLeaderEpoch: 3}]}, {topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitions: [{partitionIndex: 0, committedOffset: 5}]}]}}
- {name: offsets with a generation, api: OffsetCommit, versions: [2, 9], body: {groupId: g1, generationIdOrMemberEpoch: 3, memberId: x, topics: [{name: a, partitions: [{partitionIndex: 0, committedOffset: 5}]}]}}
- {name: offsets of a new group with a generation, api: OffsetCommit, versions: [2, 9], body: {groupId: gx, generationIdOrMemberEpoch: 3, memberId: x, topics: [{name: a, partitions: [{partitionIndex: 0, committedOffset: 5}]}]}}
- {name: offsets of a group without a name, api: OffsetCommit, versions: [9], body: {groupId: "", generationIdOrMemberEpoch: -1, memberId: "", topics: [{name: a, partitions: [{partitionIndex: 0, committedOffset: 5}]}]}}
- {name: negative offsets, api: OffsetCommit, versions: [9], body: {groupId: g3, generationIdOrMemberEpoch: -1, memberId: "", topics: [{name: a, partitions: [{partitionIndex: 0, committedOffset: -5}]}]}}
- {name: no offsets, api: OffsetCommit, versions: [9], body: {groupId: g4, generationIdOrMemberEpoch: -1, memberId: "", topics: []}}
- {name: offsets that were committed, api: OffsetFetch, versions: [1, 2, 5, 6, 7], body: {groupId: g1, topics: [{name: a, partitionIndexes: [0, 1, 7]}, {name: nope, partitionIndexes: [0]}]}}
- {name: all offsets of a group, api: OffsetFetch, versions: [2, 7], body: {groupId: g1, topics: null}}
- {name: offsets of groups, api: OffsetFetch, versions: [8, 9], body: {groups: [{groupId: g1, topics: [{name: a, partitionIndexes: [0, 7]}, {name: nope, partitionIndexes: [0]}]}, {groupId: g9, topics: [{name: a, partitionIndexes: [0]}]}, {groupId: "", topics: null}, {groupId: g9b, topics: null}]}}
- {name: offsets of groups by id, api: OffsetFetch, versions: [10], body: {groups: [{groupId: g1, topics: [{topicId: "{id:a}", partitionIndexes: [0, 1, 7]}, {topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitionIndexes: [0]}]}, {groupId: g1, topics: null}]}}
- {name: offsets of a member, api: OffsetFetch, versions: [9], body: {groups: [{groupId: g1, memberId: x, memberEpoch: 3, topics: [{name: a, partitionIndexes: [0]}]}]}}
- {name: stable offsets, api: OffsetFetch, versions: [7, 9], body: {groupId: g1, topics: [{name: a, partitionIndexes: [0]}], groups: [{groupId: g1, topics: [{name: a, partitionIndexes: [0]}]}], requireStable: true}}
- {name: groups, api: ListGroups, versions: [0, 1, 2, 3, 4, 5], body: {}}
- {name: groups by state, api: ListGroups, versions: [4, 5], body: {statesFilter: [Empty, stable]}}
- {name: groups by another state, api: ListGroups, versions: [4, 5], body: {statesFilter: [Dead, nope]}}
- {name: groups by type, api: ListGroups, body: {typesFilter: [classic]}}
- {name: groups by another type, api: ListGroups, body: {typesFilter: [Consumer]}}
- {name: groups by an unknown type, api: ListGroups, body: {typesFilter: [nope]}}
- {name: groups by type and state, api: ListGroups, body: {typesFilter: [Classic, share], statesFilter: [EMPTY]}}
- {name: groups described, api: DescribeGroups, versions: [0, 3, 5, 6], body: {groups: [g1, g9, ""], includeAuthorizedOperations: true}}
- {name: groups described without operations, api: DescribeGroups, versions: [3, 6], body: {groups: [g1]}}
- {name: a group described twice, api: DescribeGroups, body: {groups: [g1, g1]}}
- {name: offsets are deleted, api: OffsetDelete, body: {groupId: g1, topics: [{name: a, partitions: [{partitionIndex: 0}, {partitionIndex: 7}]}, {name: nope, partitions: [{partitionIndex: 0}]}, {name: b, partitions: [{partitionIndex: 0}]}]}}
- {name: offsets of an unknown group are deleted, api: OffsetDelete, body: {groupId: g9, topics: [{name: a, partitions: [{partitionIndex: 0}]}]}}
- {name: offsets of a group without a name are deleted, api: OffsetDelete, body: {groupId: "", topics: [{name: a, partitions: [{partitionIndex: 1}]}]}}
- {name: no offsets are deleted, api: OffsetDelete, body: {groupId: g1, topics: []}}
- {name: offsets after the deletion, api: OffsetFetch, versions: [7], body: {groupId: g1, topics: null}}
- {name: join without a member id, api: JoinGroup, versions: [0, 3], body: {groupId: "", sessionTimeoutMs: 10000, rebalanceTimeoutMs: 10000, protocolType: consumer, protocols: [{name: range, metadata: ""}]}}
- {name: join with a bad session, api: JoinGroup, versions: [0, 5, 9], body: {groupId: j1, sessionTimeoutMs: 1, rebalanceTimeoutMs: 10000, protocolType: consumer, protocols: [{name: range, metadata: ""}]}}
- {name: join with an unknown member id, api: JoinGroup, versions: [0, 5, 9], body: {groupId: j1, sessionTimeoutMs: 10000, rebalanceTimeoutMs: 10000, memberId: x, protocolType: consumer, protocols: [{name: range, metadata: ""}]}}
- {name: join without protocols, api: JoinGroup, versions: [0, 5, 9], body: {groupId: j1, sessionTimeoutMs: 10000, rebalanceTimeoutMs: 10000, protocolType: consumer, protocols: []}}
- {name: join without a protocol type, api: JoinGroup, versions: [0, 9], body: {groupId: j1, sessionTimeoutMs: 10000, rebalanceTimeoutMs: 10000, protocolType: "", protocols: [{name: range, metadata: ""}]}}
- {name: sync of an unknown group, api: SyncGroup, versions: [0, 3, 5], body: {groupId: j2, generationId: 1, memberId: x, protocolType: consumer, protocolName: range}}
- {name: sync without a group, api: SyncGroup, versions: [0, 5], body: {groupId: "", generationId: 1, memberId: x, protocolType: consumer, protocolName: range}}
- {name: sync without a protocol, api: SyncGroup, versions: [5], body: {groupId: j2, generationId: 1, memberId: x}}
- {name: heartbeat of an unknown group, api: Heartbeat, versions: [0, 4], body: {groupId: j2, generationId: 1, memberId: x}}
- {name: heartbeat without a group, api: Heartbeat, versions: [0, 4], body: {groupId: "", generationId: 1, memberId: x}}
- {name: heartbeat of an empty group, api: Heartbeat, versions: [0, 4], body: {groupId: g1, generationId: 1, memberId: x}}
- {name: leave of an unknown group, api: LeaveGroup, versions: [0, 2], body: {groupId: j2, memberId: x}}
- {name: members leave an unknown group, api: LeaveGroup, versions: [3, 5], body: {groupId: j2, members: [{memberId: x}, {memberId: "", groupInstanceId: i}]}}
- {name: members leave an empty group, api: LeaveGroup, versions: [3, 5], body: {groupId: g1, members: [{memberId: x}]}}
- {name: a member joins, api: JoinGroup, versions: [3], body: {groupId: j1, sessionTimeoutMs: 30000, rebalanceTimeoutMs: 30000, protocolType: consumer, protocols: [{name: range, metadata: AAA=}, {name: sticky, metadata: AAE=}]}}
- {name: it is given its share, api: SyncGroup, versions: [3], body: {groupId: j1, generationId: 1, memberId: "{member}", assignments: [{memberId: "{member}", assignment: AAAA}]}}
- {name: it is alive, api: Heartbeat, versions: [0, 4], body: {groupId: j1, generationId: 1, memberId: "{member}"}}
- {name: it is alive in another generation, api: Heartbeat, versions: [4], body: {groupId: j1, generationId: 2, memberId: "{member}"}}
- {name: another is alive, api: Heartbeat, versions: [4], body: {groupId: j1, generationId: 1, memberId: x}}
- {name: it asks for its share again, api: SyncGroup, versions: [0, 3, 5], body: {groupId: j1, generationId: 1, memberId: "{member}", protocolType: consumer, protocolName: range}}
- {name: it asks for its share under another protocol, api: SyncGroup, versions: [5], body: {groupId: j1, generationId: 1, memberId: "{member}", protocolType: consumer, protocolName: sticky}}
- {name: it asks for its share in another generation, api: SyncGroup, versions: [3], body: {groupId: j1, generationId: 9, memberId: "{member}"}}
- {name: another protocol wants to join, api: JoinGroup, versions: [3, 9], body: {groupId: j1, sessionTimeoutMs: 30000, rebalanceTimeoutMs: 30000, protocolType: connect, protocols: [{name: range, metadata: AAA=}]}}
- {name: unknown protocols want to join, api: JoinGroup, versions: [3, 9], body: {groupId: j1, sessionTimeoutMs: 30000, rebalanceTimeoutMs: 30000, protocolType: consumer, protocols: [{name: other, metadata: AAA=}]}}
- {name: its group, api: DescribeGroups, versions: [0, 3, 4, 5, 6], body: {groups: [j1]}}
- {name: its group in the list, api: ListGroups, versions: [0, 4, 5], body: {}}
- {name: stable groups, api: ListGroups, body: {statesFilter: [Stable]}}
- {name: it commits, api: OffsetCommit, versions: [2, 9], body: {groupId: j1, generationIdOrMemberEpoch: 1, memberId: "{member}", topics: [{name: a, partitions: [{partitionIndex: 0, committedOffset: 1}]}]}}
- {name: it commits in another generation, api: OffsetCommit, versions: [2, 9], body: {groupId: j1, generationIdOrMemberEpoch: 2, memberId: "{member}", topics: [{name: a, partitions: [{partitionIndex: 0, committedOffset: 1}]}]}}
- {name: nobody commits to a group with members, api: OffsetCommit, versions: [2, 9], body: {groupId: j1, generationIdOrMemberEpoch: -1, memberId: "", topics: [{name: a, partitions: [{partitionIndex: 0, committedOffset: 1}]}]}}
- {name: its offsets are deleted, api: OffsetDelete, body: {groupId: j1, topics: [{name: a, partitions: [{partitionIndex: 0}]}, {name: b, partitions: [{partitionIndex: 0}]}]}}
- {name: its group is deleted, api: DeleteGroups, body: {groupsNames: [j1]}}
- {name: another leaves, api: LeaveGroup, versions: [2, 5], body: {groupId: j1, memberId: x, members: [{memberId: x}, {memberId: "", groupInstanceId: i}]}}
- {name: it leaves, api: LeaveGroup, versions: [5], body: {groupId: j1, members: [{memberId: "{member}"}]}}
- {name: it has left, api: Heartbeat, versions: [4], body: {groupId: j1, generationId: 1, memberId: "{member}"}}
- {name: its empty group, api: DescribeGroups, body: {groups: [j1]}}
- {name: a static member joins, api: JoinGroup, versions: [5], body: {groupId: j3, sessionTimeoutMs: 30000, rebalanceTimeoutMs: 30000, groupInstanceId: i, protocolType: consumer, protocols: [{name: range, metadata: AAA=}]}}
- {name: the static member is given its share, api: SyncGroup, versions: [5], body: {groupId: j3, generationId: 1, memberId: "{member}", groupInstanceId: i, protocolType: consumer, protocolName: range, assignments: [{memberId: "{member}", assignment: AAAA}]}}
- {name: another who says it is the static member, api: Heartbeat, versions: [4], body: {groupId: j3, generationId: 1, memberId: x, groupInstanceId: i}}
- {name: another static member, api: Heartbeat, versions: [4], body: {groupId: j3, generationId: 1, memberId: "{member}", groupInstanceId: k}}
- {name: the group with a static member, api: DescribeGroups, versions: [4, 6], body: {groups: [j3]}}
- {name: another commits for the static member, api: OffsetCommit, versions: [9], body: {groupId: j3, generationIdOrMemberEpoch: 1, memberId: x, groupInstanceId: i, topics: [{name: a, partitions: [{partitionIndex: 0, committedOffset: 1}]}]}}
- {name: another leaves for the static member, api: LeaveGroup, versions: [5], body: {groupId: j3, members: [{memberId: x, groupInstanceId: i}]}}
- {name: the static member is taken out, api: LeaveGroup, versions: [5], body: {groupId: j3, members: [{memberId: "", groupInstanceId: i}]}}
- {name: a member id is needed, api: JoinGroup, versions: [4, 9], body: {groupId: j4, sessionTimeoutMs: 30000, rebalanceTimeoutMs: 30000, protocolType: consumer, protocols: [{name: range, metadata: AAA=}]}}
- {name: the group that waits for a member, api: DescribeGroups, body: {groups: [j4]}}
- {name: groups are deleted, api: DeleteGroups, versions: [0, 1, 2, 3], body: {groupsNames: [g1, g9, ""]}}
- {name: a group is deleted twice, api: DeleteGroups, body: {groupsNames: [g4, g4]}}
- {name: producer ids, api: InitProducerId, versions: [0, 1, 4, 5], body: {transactionalId: null, transactionTimeoutMs: 1000}, ignore: [producerId], because: they come in blocks}
- {name: a producer id with an epoch, api: InitProducerId, versions: [3, 5], body: {transactionalId: null, transactionTimeoutMs: 1000, producerId: 5, producerEpoch: 2}, ignore: [producerId], because: they come in blocks}
- {name: a producer id for no transaction, api: InitProducerId, versions: [0, 5], body: {transactionalId: "", transactionTimeoutMs: 1000}}

# ---- transactions in partitions. Without verification, made-up producers need no coordinator.
- {name: a topic for markers, api: CreateTopics, body: {topics: [{name: marked, numPartitions: 2, replicationFactor: 1, configs: [{name: retention.ms, value: "-1"}]}]}}
- {name: the topic for markers has leaders, api: ListOffsets, awaited: true, body: {replicaId: -1, topics: [{name: marked, partitions: [{partitionIndex: 0, timestamp: -1}, {partitionIndex: 1, timestamp: -1}]}]}}
- {name: verification is turned off, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "", configs: [{name: transaction.partition.verification.enable, configOperation: 0, value: "false"}]}]}}
- {name: verification is off, api: DescribeConfigs, awaited: true, shows: ['"value":"false"'], body: {resources: [{resourceType: 4, resourceName: "1", configurationKeys: [transaction.partition.verification.enable]}]}}
- {name: a transaction begins, api: Produce, versions: [11], body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: true, producerId: 910001, epoch: 1, sequence: 0}}]}]}}
- {name: a transaction continues, api: Produce, versions: [11], body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: true, producerId: 910001, epoch: 1, sequence: 1}}]}]}}
- {name: a transaction repeats a batch, api: Produce, versions: [11], body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: true, producerId: 910001, epoch: 1, sequence: 1}}]}]}}
- {name: a transaction skips a batch, api: Produce, versions: [11], body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: true, producerId: 910001, epoch: 1, sequence: 5}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: a transaction with an old epoch, api: Produce, versions: [11], body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: true, producerId: 910001, epoch: 0, sequence: 0}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: a plain batch in a transaction, api: Produce, versions: [11], body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: false, producerId: 910001, epoch: 1, sequence: 2}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: two producers in one transactional request, api: Produce, versions: [11], ignore: [errorMessage], because: only Apache Kafka has a sentence here, body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: true, producerId: 910001, epoch: 1, sequence: 2}}, {index: 1, records: {values: [a], transactional: true, producerId: 910009, epoch: 0, sequence: 0}}]}]}}
- {name: producers with an open transaction, api: DescribeProducers, ignore: [lastTimestamp], because: markers have the time of their append, body: {topics: [{name: marked, partitionIndexes: [0, 1]}]}}
- {name: producers of what does not exist, api: DescribeProducers, ignore: [errorMessage], because: Apache Kafka repeats the name of the code, body: {topics: [{name: marked, partitionIndexes: [7, -1]}, {name: nope, partitionIndexes: [0]}, {name: "no/slash", partitionIndexes: [0]}]}}
- {name: an open transaction is not read, api: Fetch, versions: [4, 12], ignore: [records], because: markers have the time of their append, body: {isolationLevel: 1, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: marked, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 10000}]}]}}
- {name: the last stable offset, api: ListOffsets, body: {replicaId: -1, isolationLevel: 1, topics: [{name: marked, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: no markers, api: WriteTxnMarkers, versions: [1, 2], body: {markers: []}}
- {name: markers for what does not exist, api: WriteTxnMarkers, versions: [1, 2], body: {markers: [{producerId: 910001, producerEpoch: 1, coordinatorEpoch: 3, transactionResult: false, transactionVersion: 0, topics: [{name: marked, partitionIndexes: [7, -1]}, {name: nope, partitionIndexes: [0]}]}]}}
- {name: a marker with an old epoch, api: WriteTxnMarkers, versions: [1, 2], body: {markers: [{producerId: 910001, producerEpoch: 0, coordinatorEpoch: 3, transactionResult: false, transactionVersion: 0, topics: [{name: marked, partitionIndexes: [0]}]}]}}
- {name: a marker without the bump that it claims, api: WriteTxnMarkers, versions: [2], body: {markers: [{producerId: 910001, producerEpoch: 1, coordinatorEpoch: 3, transactionResult: false, transactionVersion: 2, topics: [{name: marked, partitionIndexes: [0]}]}]}}
- {name: an abort marker, api: WriteTxnMarkers, versions: [2], body: {markers: [{producerId: 910001, producerEpoch: 2, coordinatorEpoch: 3, transactionResult: false, transactionVersion: 2, topics: [{name: marked, partitionIndexes: [0]}]}]}}
- {name: the abort marker again, api: WriteTxnMarkers, versions: [2], body: {markers: [{producerId: 910001, producerEpoch: 2, coordinatorEpoch: 3, transactionResult: false, transactionVersion: 2, topics: [{name: marked, partitionIndexes: [0]}]}]}}
- {name: a marker of an old coordinator, api: WriteTxnMarkers, versions: [1, 2], body: {markers: [{producerId: 910001, producerEpoch: 2, coordinatorEpoch: 2, transactionResult: true, transactionVersion: 0, topics: [{name: marked, partitionIndexes: [0]}]}]}}
- {name: a batch behind its marker, api: Produce, versions: [11], body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: true, producerId: 910001, epoch: 1, sequence: 2}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: a new epoch in the middle of a sequence, api: Produce, versions: [11], body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: true, producerId: 910001, epoch: 2, sequence: 2}}]}]}, ignore: [errorMessage, logStartOffset], because: every refusal has a sentence here and none where the log starts}
- {name: the next transaction, api: Produce, versions: [11], body: {transactionalId: marked, acks: -1, timeoutMs: 10000, topicData: [{name: marked, partitionData: [{index: 0, records: {values: [a], transactional: true, producerId: 910001, epoch: 2, sequence: 0}}]}]}}
- {name: a commit marker, api: WriteTxnMarkers, versions: [1], body: {markers: [{producerId: 910001, producerEpoch: 2, coordinatorEpoch: 3, transactionResult: true, transactionVersion: 0, topics: [{name: marked, partitionIndexes: [0, 1]}]}]}}
- {name: producers after their markers, api: DescribeProducers, ignore: [lastTimestamp], because: markers have the time of their append, body: {topics: [{name: marked, partitionIndexes: [0, 1]}]}}
- {name: an aborted transaction is listed, api: Fetch, versions: [4, 12], ignore: [records], because: markers have the time of their append, body: {isolationLevel: 1, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topic: marked, partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 10000}]}]}}
- {name: offsets in a transaction, api: TxnOffsetCommit, versions: [0, 2, 4], body: {transactionalId: marked, groupId: pending, producerId: 910002, producerEpoch: 1, topics: [{name: marked, partitions: [{partitionIndex: 0, committedOffset: 5, committedMetadata: m}, {partitionIndex: 7, committedOffset: 5}]}, {name: nope, partitions: [{partitionIndex: 0, committedOffset: 5}]}]}}
- {name: pending offsets are unstable, api: OffsetFetch, versions: [7], body: {groupId: pending, requireStable: true, topics: [{name: marked, partitionIndexes: [0, 1]}]}}
- {name: pending offsets are not returned, api: OffsetFetch, versions: [7], body: {groupId: pending, requireStable: false, topics: [{name: marked, partitionIndexes: [0, 1]}]}}
- {name: transactional offsets with an old epoch, api: TxnOffsetCommit, versions: [3, 4], body: {transactionalId: marked, groupId: pending, producerId: 910002, producerEpoch: 0, topics: [{name: marked, partitions: [{partitionIndex: 0, committedOffset: 5, committedMetadata: m}]}]}}
- {name: transactional offsets of no group, api: TxnOffsetCommit, versions: [3, 4], body: {transactionalId: marked, groupId: "", producerId: 910002, producerEpoch: 1, topics: [{name: marked, partitions: [{partitionIndex: 0, committedOffset: 5, committedMetadata: m}]}]}}
- {name: transactional offsets of a missing group, api: TxnOffsetCommit, versions: [3, 4], body: {transactionalId: marked, groupId: no-such-group, producerId: 910002, producerEpoch: 1, generationIdOrMemberEpoch: 3, memberId: m, topics: [{name: marked, partitions: [{partitionIndex: 0, committedOffset: 5, committedMetadata: m}]}]}}
- {name: transactional offsets of an unknown member, api: TxnOffsetCommit, versions: [3, 4], body: {transactionalId: marked, groupId: pending, producerId: 910002, producerEpoch: 1, generationIdOrMemberEpoch: 3, memberId: m, topics: [{name: marked, partitions: [{partitionIndex: 0, committedOffset: 5, committedMetadata: m}]}]}}
- {name: transactional offsets by topic id, api: TxnOffsetCommit, versions: [6], body: {transactionalId: marked, groupId: pending, producerId: 910002, producerEpoch: 1, topics: [{topicId: "{id:marked}", partitions: [{partitionIndex: 99, committedOffset: 1}]}, {topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitions: [{partitionIndex: 99, committedOffset: 1}]}]}}
- {name: transactional offsets of no partition, api: TxnOffsetCommit, versions: [3, 4], body: {transactionalId: marked, groupId: "", producerId: 910002, producerEpoch: 1, topics: [{name: nope, partitions: [{partitionIndex: 0, committedOffset: 5}]}]}}
- {name: offsets are committed by a marker, api: WriteTxnMarkers, versions: [2], body: {markers: [{producerId: 910002, producerEpoch: 1, coordinatorEpoch: 0, transactionResult: true, transactionVersion: 0, topics: [{name: __consumer_offsets, partitionIndexes: [3]}]}]}}
- {name: offsets after their marker, api: OffsetFetch, versions: [7], body: {groupId: pending, requireStable: true, topics: [{name: marked, partitionIndexes: [0, 1]}]}}
- {name: offsets that will be aborted, api: TxnOffsetCommit, versions: [3, 4], body: {transactionalId: marked, groupId: pending, producerId: 910002, producerEpoch: 1, topics: [{name: marked, partitions: [{partitionIndex: 0, committedOffset: 9}]}]}}
- {name: offsets are aborted by a marker, api: WriteTxnMarkers, versions: [2], body: {markers: [{producerId: 910002, producerEpoch: 2, coordinatorEpoch: 0, transactionResult: false, transactionVersion: 2, topics: [{name: __consumer_offsets, partitionIndexes: [3]}]}]}}
- {name: offsets after an abort, api: OffsetFetch, versions: [7], body: {groupId: pending, requireStable: true, topics: [{name: marked, partitionIndexes: [0, 1]}]}}
- {name: verification is turned on, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "", configs: [{name: transaction.partition.verification.enable, configOperation: 1, value: null}]}]}}
- {name: verification is on, api: DescribeConfigs, awaited: true, shows: ['"value":"true"'], body: {resources: [{resourceType: 4, resourceName: "1", configurationKeys: [transaction.partition.verification.enable]}]}}

# ---- the controller's own listener
- {name: the controller's feature levels, api: ApiVersions, listener: controller, versions: [0, 3, 4], body: {clientSoftwareName: answers, clientSoftwareVersion: "1"}, ignore: [apiKeys, supportedFeatures, finalizedFeaturesEpoch], because: "not everything is built yet, and logs have other ends"}
- {name: the controller creates topics, api: CreateTopics, listener: controller, body: {topics: [{name: ca, numPartitions: 1, replicationFactor: 1}, {name: a, numPartitions: 1, replicationFactor: 1}]}}
- {name: the controller adds partitions, api: CreatePartitions, listener: controller, body: {timeoutMs: 10000, topics: [{name: ca, count: 2, assignments: null}, {name: nope, count: 2, assignments: null}]}}
- {name: the controller names controllers, api: DescribeCluster, listener: controller, versions: [0, 1, 2], body: {endpointType: 2}}
- {name: the controller is asked for brokers, api: DescribeCluster, listener: controller, versions: [1, 2], body: {endpointType: 1}}
- {name: the controller is asked for unknowns, api: DescribeCluster, listener: controller, versions: [1, 2], body: {endpointType: 7}}
- {name: the controller's view of a broker, api: DescribeConfigs, staticInOttla: 'listeners|listener.security.protocol.map|principal.builder.class|ssl\..*|sasl\.(?!kerberos).*', listener: controller, body: {resources: [{resourceType: 4, resourceName: "1"}, {resourceType: 4, resourceName: "9"}, {resourceType: 4, resourceName: ""}], includeSynonyms: true}}
- {name: the controller's view of topics, api: DescribeConfigs, listener: controller, body: {resources: [{resourceType: 2, resourceName: a}, {resourceType: 2, resourceName: nope}], includeSynonyms: true}}
- {name: the controller's view of groups and subscriptions, api: DescribeConfigs, listener: controller, body: {resources: [{resourceType: 32, resourceName: g}, {resourceType: 16, resourceName: m}], includeSynonyms: true}}
- {name: the controller changes configurations, api: IncrementalAlterConfigs, listener: controller, body: {resources: [{resourceType: 2, resourceName: a, configs: [{name: retention.ms, configOperation: 0, value: "5000"}]}, {resourceType: 4, resourceName: "1", configs: [{name: log.retention.ms, configOperation: 0, value: "9000000"}]}, {resourceType: 4, resourceName: "9", configs: [{name: log.retention.ms, configOperation: 0, value: "9000000"}]}]}}
- {name: the controller changes loggers, api: IncrementalAlterConfigs, listener: controller, body: {resources: [{resourceType: 8, resourceName: "1", configs: [{name: some.logger, configOperation: 0, value: DEBUG}]}]}}
- {name: the controller replaces configurations, api: AlterConfigs, listener: controller, body: {resources: [{resourceType: 2, resourceName: a, configs: [{name: retention.ms, value: "6000"}]}]}}
- {name: the controller elects, api: ElectLeaders, listener: controller, body: {topicPartitions: null}}
- {name: the controller reassigns, api: AlterPartitionReassignments, listener: controller, body: {topics: [{name: a, partitions: [{partitionIndex: 0, replicas: null}]}]}}
- {name: the controller lists reassignments, api: ListPartitionReassignments, listener: controller, body: {topics: null}}
- {name: the controller's quorum, api: DescribeQuorum, listener: controller, versions: [0, 1, 2], body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0}]}]}, ignore: [highWatermark, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp, replicaDirectoryId, leaderEpoch], because: logs and clocks go on}
- {name: the controller changes features, api: UpdateFeatures, listener: controller, body: {featureUpdates: [{feature: nope, maxVersionLevel: 1}]}}
- {name: the controller deletes topics, api: DeleteTopics, listener: controller, body: {timeoutMs: 10000, topics: [{name: ca}, {name: nope}]}}
- {name: the controller is no broker, api: Metadata, listener: controller, body: {topics: null}}
- {name: the controller takes no records, api: Produce, listener: controller, versions: [12], body: {acks: -1, timeoutMs: 1000, topicData: [{name: a, partitionData: [{index: 0, records: {values: [a]}}]}]}}

# ---- what nodes ask each other, wrongly
- {name: a vote for another cluster, api: Vote, listener: controller, versions: [0, 1, 2], body: {clusterId: "9QAAAAAAAAAAAAAAAAAAAA", topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0, replicaEpoch: 9, replicaId: 2}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a vote about nothing, api: Vote, listener: controller, versions: [0, 1, 2], body: {topics: []}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a vote about another topic, api: Vote, listener: controller, versions: [0, 1, 2], body: {topics: [{topicName: nope, partitions: [{partitionIndex: 0, replicaEpoch: 9, replicaId: 2}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a vote about another partition, api: Vote, listener: controller, versions: [0, 1, 2], body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 1, replicaEpoch: 9, replicaId: 2}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a vote in an old epoch, api: Vote, listener: controller, versions: [0, 1, 2], body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0, replicaEpoch: 0, replicaId: 2}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a vote in a negative epoch, api: Vote, listener: controller, versions: [0, 1, 2], body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0, replicaEpoch: -1, replicaId: 2}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a vote with a negative log, api: Vote, listener: controller, versions: [0, 1, 2], body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0, replicaEpoch: 9, replicaId: 2, lastOffsetEpoch: -1, lastOffset: -1}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a leader of another cluster, api: BeginQuorumEpoch, listener: controller, versions: [0, 1], body: {clusterId: "9QAAAAAAAAAAAAAAAAAAAA", topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0, leaderId: 2, leaderEpoch: 9}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a leader of an old epoch, api: BeginQuorumEpoch, listener: controller, versions: [0, 1], body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0, leaderId: 2, leaderEpoch: 0}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a leader of nothing, api: BeginQuorumEpoch, listener: controller, versions: [0, 1], body: {topics: []}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: the end of another cluster's epoch, api: EndQuorumEpoch, listener: controller, versions: [0, 1], body: {clusterId: "9QAAAAAAAAAAAAAAAAAAAA", topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0, leaderId: 2, leaderEpoch: 9}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: the end of an old epoch, api: EndQuorumEpoch, listener: controller, versions: [0, 1], body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0, leaderId: 2, leaderEpoch: 0}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a snapshot that is not there, api: FetchSnapshot, listener: controller, versions: [0, 1], body: {topics: [{name: __cluster_metadata, partitions: [{partition: 0, currentLeaderEpoch: 0, snapshotId: {endOffset: 5, epoch: 0}, position: 0}]}]}, differs: Apache Kafka fails with an unknown server error}
- {name: a snapshot of another topic, api: FetchSnapshot, listener: controller, versions: [0, 1], body: {topics: [{name: nope, partitions: [{partition: 0, currentLeaderEpoch: 0, snapshotId: {endOffset: 5, epoch: 0}, position: 0}]}]}, differs: Apache Kafka fails with an unknown server error}
- {name: a snapshot for another cluster, api: FetchSnapshot, listener: controller, versions: [0, 1], body: {clusterId: "9QAAAAAAAAAAAAAAAAAAAA", topics: [{name: __cluster_metadata, partitions: [{partition: 0, currentLeaderEpoch: 0, snapshotId: {endOffset: 5, epoch: 0}, position: 0}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: an ISR from a stale broker, api: AlterPartition, listener: controller, versions: [2, 3], body: {brokerId: 1, brokerEpoch: -5, topics: [{topicId: "{id:a}", partitions: [{partitionIndex: 0}]}]}}
- {name: an ISR of nothing, api: AlterPartition, listener: controller, versions: [2, 3], body: {brokerId: 1, brokerEpoch: -5, topics: []}}
- {name: an ISR from nobody, api: AlterPartition, listener: controller, versions: [3], body: {brokerId: 9, brokerEpoch: 1, topics: [{topicId: "{id:a}", partitions: [{partitionIndex: 0, newIsrWithEpochs: [{brokerId: 9}]}]}]}}
- {name: a heartbeat from nobody, api: BrokerHeartbeat, listener: controller, versions: [0, 1, 2], body: {brokerId: 9, brokerEpoch: 1}}
- {name: a heartbeat from a stale broker, api: BrokerHeartbeat, listener: controller, versions: [0, 1, 2], body: {brokerId: 1, brokerEpoch: -5}}
- {name: a broker of another cluster, api: BrokerRegistration, listener: controller, versions: [0, 4], body: {brokerId: 9, clusterId: "9QAAAAAAAAAAAAAAAAAAAA", incarnationId: "9QAAAAAAAAAAAAAAAAAAAA"}}
- {name: nobody is unregistered, api: UnregisterBroker, listener: controller, body: {brokerId: 9}}
- {name: less than nobody is unregistered, api: UnregisterBroker, listener: controller, body: {brokerId: -1}}
- {name: producer ids for nobody, api: AllocateProducerIds, listener: controller, body: {brokerId: 9, brokerEpoch: 1}}
- {name: producer ids for a stale broker, api: AllocateProducerIds, listener: controller, body: {brokerId: 1, brokerEpoch: -5}}
- {name: directories of nobody, api: AssignReplicasToDirs, listener: controller, body: {brokerId: 9, brokerEpoch: 1, directories: []}}
- {name: directories of a stale broker, api: AssignReplicasToDirs, listener: controller, body: {brokerId: 1, brokerEpoch: -5, directories: [{id: "9QAAAAAAAAAAAAAAAAAAAA", topics: [{topicId: "{id:a}", partitions: [{partitionIndex: 0}]}]}]}}
- {name: a voter for another cluster, api: AddRaftVoter, listener: controller, body: {clusterId: "9QAAAAAAAAAAAAAAAAAAAA", timeoutMs: 1000, voterId: 2, voterDirectoryId: "9QAAAAAAAAAAAAAAAAAAAA", listeners: [{name: CONTROLLER, host: localhost, port: 9}]}}
- {name: a voter without listeners, api: AddRaftVoter, listener: controller, body: {clusterId: null, timeoutMs: 1000, voterId: 2, voterDirectoryId: "9QAAAAAAAAAAAAAAAAAAAA", listeners: []}}
- {name: an unknown voter is removed, api: RemoveRaftVoter, listener: controller, body: {clusterId: null, voterId: 2, voterDirectoryId: "9QAAAAAAAAAAAAAAAAAAAA"}}
- {name: another cluster's voter is removed, api: RemoveRaftVoter, listener: controller, body: {clusterId: "9QAAAAAAAAAAAAAAAAAAAA", voterId: 1, voterDirectoryId: "9QAAAAAAAAAAAAAAAAAAAA"}}
- {name: another cluster's voter is updated, api: UpdateRaftVoter, listener: controller, body: {clusterId: "9QAAAAAAAAAAAAAAAAAAAA", currentLeaderEpoch: 1, voterId: 2, voterDirectoryId: "9QAAAAAAAAAAAAAAAAAAAA", listeners: [{name: CONTROLLER, host: localhost, port: 9}], kRaftVersionFeature: {minSupportedVersion: 0, maxSupportedVersion: 1}}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a voter is updated in an old epoch, api: UpdateRaftVoter, listener: controller, body: {clusterId: null, currentLeaderEpoch: 0, voterId: 2, voterDirectoryId: "9QAAAAAAAAAAAAAAAAAAAA", listeners: [{name: CONTROLLER, host: localhost, port: 9}], kRaftVersionFeature: {minSupportedVersion: 0, maxSupportedVersion: 1}}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: an unknown voter is updated, api: UpdateRaftVoter, listener: controller, body: {clusterId: null, currentLeaderEpoch: "{quorumEpoch}", voterId: 2, voterDirectoryId: "9QAAAAAAAAAAAAAAAAAAAA", listeners: [{name: CONTROLLER, host: localhost, port: 9}], kRaftVersionFeature: {minSupportedVersion: 0, maxSupportedVersion: 1}}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: a voter is updated to no listeners, api: UpdateRaftVoter, listener: controller, body: {clusterId: null, currentLeaderEpoch: "{quorumEpoch}", voterId: 2, voterDirectoryId: "9QAAAAAAAAAAAAAAAAAAAA", listeners: [], kRaftVersionFeature: {minSupportedVersion: 0, maxSupportedVersion: 1}}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: metadata for another cluster, api: Fetch, listener: controller, body: {clusterId: "9QAAAAAAAAAAAAAAAAAAAA", replicaState: {replicaId: 9}, topics: [{topicId: "AAAAAAAAAAAAAAAAAAAAAQ", partitions: [{partition: 0}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: metadata of nothing, api: Fetch, listener: controller, body: {replicaState: {replicaId: 9}, topics: []}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: metadata of another topic, api: Fetch, listener: controller, body: {replicaState: {replicaId: 9}, topics: [{topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitions: [{partition: 0}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: metadata twice, api: Fetch, listener: controller, body: {replicaState: {replicaId: 9}, topics: [{topicId: "AAAAAAAAAAAAAAAAAAAAAQ", partitions: [{partition: 0}, {partition: 0}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
- {name: metadata in an old epoch, api: Fetch, listener: controller, body: {replicaState: {replicaId: 9}, topics: [{topicId: "AAAAAAAAAAAAAAAAAAAAAQ", partitions: [{partition: 0, currentLeaderEpoch: 0, lastFetchedEpoch: 0}]}]}, ignore: [leaderEpoch, logStartOffset, abortedTransactions], because: elections are counted from the start; nobody reads the rest beside an error}
- {name: metadata from a negative offset, api: Fetch, listener: controller, body: {replicaState: {replicaId: 9}, topics: [{topicId: "AAAAAAAAAAAAAAAAAAAAAQ", partitions: [{partition: 0, currentLeaderEpoch: "{quorumEpoch}", fetchOffset: -1, lastFetchedEpoch: 0}]}]}, ignore: [currentLeader, nodeEndpoints, logStartOffset, abortedTransactions], because: no other leader would take it}
- {name: two votes at once, api: Vote, listener: controller, body: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0, replicaEpoch: 9, replicaId: 2}, {partitionIndex: 0, replicaEpoch: 9, replicaId: 2}]}]}, ignore: [leaderEpoch], because: elections are counted from the start}
# The enclosed request is DeleteTopics v1 of the topic nope, for User:ann.
- {name: an envelope, api: Envelope, listener: controller, body: {requestData: {text: "\0\x14\0\x01\0\0\0\x07\xff\xff\0\0\0\x01\0\x04nope\0\0\xea\x60"}, requestPrincipal: {text: "\0\0\x05User\x04ann\0\0"}, clientHostAddress: fwAAAQ==}}
- {name: an envelope with an invalid principal, api: Envelope, listener: controller, body: {requestData: {text: "\0\x14\0\x01\0\0\0\x07\xff\xff\0\0\0\x01\0\x04nope\0\0\xea\x60"}, requestPrincipal: AAAA, clientHostAddress: fwAAAQ==}}
- {name: an envelope with an invalid address, api: Envelope, listener: controller, body: {requestData: {text: "\0\x14\0\x01\0\0\0\x07\xff\xff\0\0\0\x01\0\x04nope\0\0\xea\x60"}, requestPrincipal: {text: "\0\0\x05User\x04ann\0\0"}, clientHostAddress: fwAA}}
- {name: an envelope with an invalid request, api: Envelope, listener: controller, body: {requestData: AAAA, requestPrincipal: {text: "\0\0\x05User\x04ann\0\0"}, clientHostAddress: fwAAAQ==}}
- {name: nonsense in an envelope, api: Envelope, listener: controller, body: {requestData: AAAA, requestPrincipal: AAAA, clientHostAddress: fwAAAQ==}}

# ---- DeleteTopics
- {name: delete by name, api: DeleteTopics, versions: [1, 3, 5], body: {timeoutMs: 10000, topicNames: [nope, "", d]}}
- {name: delete, api: DeleteTopics, body: {timeoutMs: 10000, topics: [{name: e}, {name: nope}, {name: "no/slash"}, {topicId: "{id:k6}"}, {topicId: "9QAAAAAAAAAAAAAAAAAAAA"}, {name: a, topicId: "{id:a}"}, {name: null}]}}
- {name: delete by name and by id, api: DeleteTopics, body: {timeoutMs: 10000, topics: [{name: k8}, {topicId: "{id:k8}"}, {name: k1}, {name: k1}, {topicId: "{id:b}"}, {topicId: "{id:b}"}, {name: nope}, {name: nope}]}}
- {name: delete nothing, api: DeleteTopics, versions: [1, 6], body: {timeoutMs: 10000}}
- {name: what is left, api: Metadata, body: {topics: null}}

# ---- what a broker asks wrongly that is registered and leads; it is made up
- {name: a broker registers, api: BrokerRegistration, listener: controller, body: {brokerId: 7, clusterId: b3R0bGEtZTJlLWNsdXN0ZQ, incarnationId: "9QAAAAAAAAAAAAAAAAAAAA", logDirs: ["9gAAAAAAAAAAAAAAAAAAAA"], listeners: [{name: PLAINTEXT, host: localhost, port: 9}], features: [{name: metadata.version, minSupportedVersion: 7, maxSupportedVersion: 33}, {name: kraft.version, minSupportedVersion: 0, maxSupportedVersion: 1}, {name: eligible.leader.replicas.version, minSupportedVersion: 0, maxSupportedVersion: 1}, {name: share.version, minSupportedVersion: 0, maxSupportedVersion: 2}, {name: streams.version, minSupportedVersion: 0, maxSupportedVersion: 1}, {name: group.version, minSupportedVersion: 0, maxSupportedVersion: 1}, {name: transaction.version, minSupportedVersion: 0, maxSupportedVersion: 2}]}, ignore: [brokerEpoch], because: logs have other ends}
- {name: it has caught up, api: BrokerHeartbeat, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", currentMetadataOffset: 1000000}}
- {name: it gets a topic, api: CreateTopics, listener: controller, body: {timeoutMs: 10000, topics: [{name: led, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 0, brokerIds: [7]}]}]}, ignore: [configs], because: they are compared above}
- {name: an ISR of an unknown topic, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitions: [{partitionIndex: 0, newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: an ISR of unknown partitions, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{partitionIndex: 5, newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}, {partitionIndex: -1, newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: an ISR of another leader, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:a}", partitions: [{partitionIndex: 0, newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: an ISR in an old leader epoch, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{leaderEpoch: -1, newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: an ISR in a later leader epoch, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{leaderEpoch: 5, newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: an ISR in an old partition epoch, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{partitionEpoch: -1, newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: an ISR in a later partition epoch, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{partitionEpoch: 5, newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: an empty ISR, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{newIsrWithEpochs: []}]}]}}
- {name: an ISR with a stranger, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}, {brokerId: 1}]}]}]}}
- {name: an ISR with the leader twice, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}, {brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: an ISR with an earlier process, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{newIsrWithEpochs: [{brokerId: 7, brokerEpoch: 1}]}]}]}}
- {name: a leader that recovers again, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{leaderRecoveryState: 1, newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: the same ISR twice, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:led}", partitions: [{newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}, {newIsrWithEpochs: [{brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}, differs: each answer ends the partition epoch that it was asked in}
- {name: it gets a topic with a follower, api: CreateTopics, listener: controller, body: {timeoutMs: 10000, topics: [{name: pair, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 0, brokerIds: [7, 1]}]}]}, ignore: [configs], because: they are compared above}
- {name: the same ISR in another order ends the partition epoch, api: AlterPartition, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", topics: [{topicId: "{id:pair}", partitions: [{newIsrWithEpochs: [{brokerId: 1}, {brokerId: 7, brokerEpoch: "{epoch}"}]}]}]}}
- {name: it gets a topic to follow, api: CreateTopics, listener: controller, body: {timeoutMs: 10000, topics: [{name: followed, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 0, brokerIds: [1, 7]}]}]}, ignore: [configs], because: they are compared above}
- {name: it follows, api: Fetch, awaited: true, body: {replicaState: {replicaId: 7, replicaEpoch: "{epoch}"}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:followed}", partitions: [{partition: 0, currentLeaderEpoch: 0, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: it follows nothing, api: Fetch, body: {replicaState: {replicaId: 7, replicaEpoch: "{epoch}"}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: []}}
- {name: it follows no partition, api: Fetch, body: {replicaState: {replicaId: 7, replicaEpoch: "{epoch}"}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:followed}", partitions: []}]}}
- {name: it follows unknown partitions, api: Fetch, body: {replicaState: {replicaId: 7, replicaEpoch: "{epoch}"}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:followed}", partitions: [{partition: 5, currentLeaderEpoch: 0, fetchOffset: 0, partitionMaxBytes: 1000}, {partition: -1, currentLeaderEpoch: 0, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: it follows from a negative offset, api: Fetch, body: {replicaState: {replicaId: 7, replicaEpoch: "{epoch}"}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:followed}", partitions: [{partition: 0, currentLeaderEpoch: 0, fetchOffset: -5, partitionMaxBytes: 1000}]}]}}
- {name: it follows from behind the end, api: Fetch, body: {replicaState: {replicaId: 7, replicaEpoch: "{epoch}"}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:followed}", partitions: [{partition: 0, currentLeaderEpoch: 0, fetchOffset: 5, partitionMaxBytes: 1000}]}]}}
- {name: it follows a partition twice, api: Fetch, differs: each mention is answered, body: {replicaState: {replicaId: 7, replicaEpoch: "{epoch}"}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:followed}", partitions: [{partition: 0, currentLeaderEpoch: 0, fetchOffset: 0, partitionMaxBytes: 1000}, {partition: 0, currentLeaderEpoch: 0, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: it follows in a later leader epoch, api: Fetch, body: {replicaState: {replicaId: 7, replicaEpoch: "{epoch}"}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:followed}", partitions: [{partition: 0, currentLeaderEpoch: 5, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: it follows in a negative leader epoch, api: Fetch, body: {replicaState: {replicaId: 7, replicaEpoch: "{epoch}"}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:followed}", partitions: [{partition: 0, currentLeaderEpoch: -2, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: an earlier process of it follows, api: Fetch, body: {replicaState: {replicaId: 7, replicaEpoch: 1}, maxWaitMs: 1, minBytes: 0, sessionEpoch: -1, topics: [{topicId: "{id:followed}", partitions: [{partition: 0, currentLeaderEpoch: 0, fetchOffset: 0, partitionMaxBytes: 1000}]}]}}
- {name: it asks for the end of an epoch in an old one, api: OffsetForLeaderEpoch, body: {replicaId: 7, topics: [{topic: followed, partitions: [{partition: 0, currentLeaderEpoch: -2, leaderEpoch: 0}]}]}}
- {name: directories of what it does not have, api: AssignReplicasToDirs, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", directories: [{id: "9gAAAAAAAAAAAAAAAAAAAA", topics: [{topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitions: [{partitionIndex: 0}]}, {topicId: "{id:a}", partitions: [{partitionIndex: 0}]}, {topicId: "{id:led}", partitions: [{partitionIndex: 0}, {partitionIndex: 0}, {partitionIndex: -1}]}]}]}}
- {name: it is cordoned, api: BrokerHeartbeat, listener: controller, body: {brokerId: 7, brokerEpoch: "{epoch}", currentMetadataOffset: 1000000, cordonedLogDirs: ["9gAAAAAAAAAAAAAAAAAAAA"]}}
- {name: a topic that needs a cordoned broker, api: CreateTopics, listener: controller, body: {timeoutMs: 10000, topics: [{name: wide, numPartitions: 1, replicationFactor: 2}]}}
- {name: a topic on a cordoned broker, api: CreateTopics, listener: controller, body: {validateOnly: true, timeoutMs: 10000, topics: [{name: placed, numPartitions: -1, replicationFactor: -1, assignments: [{partitionIndex: 0, brokerIds: [7]}]}]}, ignore: [configs], because: they are compared above, differs: a cordon limits only the automatic placement}
- {name: a partition on a cordoned broker, api: CreatePartitions, listener: controller, body: {validateOnly: true, timeoutMs: 10000, topics: [{name: led, count: 2, assignments: [{brokerIds: [7]}]}]}, differs: a cordon limits only the automatic placement}
- {name: a replica stays on a cordoned broker, api: AlterPartitionReassignments, listener: controller, body: {topics: [{name: led, partitions: [{partitionIndex: 0, replicas: [7]}]}]}, differs: a cordon limits only the automatic placement}
- {name: a replica goes to a cordoned broker, api: AlterPartitionReassignments, listener: controller, body: {topics: [{name: a, partitions: [{partitionIndex: 0, replicas: [1, 7]}]}]}, differs: a cordon limits only the automatic placement}
- {name: a replica that is elsewhere to a directory, api: AlterReplicaLogDirs, body: {dirs: [{path: "{dir}", topics: [{name: led, partitions: [0]}]}]}}
- {name: the own directory is cordoned, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configs: [{name: cordoned.log.dirs, configOperation: 0, value: "*"}]}]}}
- {name: replicas to a cordoned directory, api: AlterReplicaLogDirs, body: {dirs: [{path: "{dir}", topics: [{name: a, partitions: [0]}, {name: led, partitions: [0]}, {name: nope, partitions: [0]}]}]}}
- {name: the own directory is cordoned no more, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 4, resourceName: "1", configs: [{name: cordoned.log.dirs, configOperation: 1}]}]}}
- {name: it is unregistered, api: UnregisterBroker, listener: controller, body: {brokerId: 7}, ignore: [errorMessage], because: an empty sentence is none}
- {name: a controller without anything registers, api: ControllerRegistration, listener: controller, body: {controllerId: 8, incarnationId: "9QAAAAAAAAAAAAAAAAAAAA", listeners: [], features: []}, differs: a controller has to support what is finalized}

# ---- security without an authorizer; ../acls has the rest
- {name: ACLs are described, api: DescribeAcls, versions: [1, 3], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: an ACL is created, api: CreateAcls, versions: [1, 3], body: {creations: [{resourceType: 2, resourceName: a, principal: "User:ann", host: "*", operation: 3, permissionType: 3}]}}
- {name: ACLs are deleted, api: DeleteAcls, versions: [1, 3], body: {filters: [{resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}]}}
- {name: quotas are described, api: DescribeClientQuotas, body: {components: []}}
- {name: credentials are described, api: DescribeUserScramCredentials, body: {users: null}}

# ---- the transaction coordinator: late, because it adds a topic
- {name: a coordinator of transactions, api: FindCoordinator, versions: [1, 6], awaited: true, body: {keyType: 1, key: t1, coordinatorKeys: [t1, t2]}}
- {name: the transaction state topic, api: DescribeConfigs, body: {resources: [{resourceType: 2, resourceName: __transaction_state, configurationKeys: [cleanup.policy, compression.type, min.insync.replicas, segment.bytes, unclean.leader.election.enable]}]}}
- {name: the coordinator is loaded, api: DescribeTransactions, shows: ['"errorCode":105'], body: {transactionalIds: [t1, t2]}}
- {name: a transactional producer, api: InitProducerId, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, transactionTimeoutMs: 600000}}
- {name: no transaction timeout, api: InitProducerId, versions: [0, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, transactionTimeoutMs: 0}}
- {name: too long a transaction timeout, api: InitProducerId, versions: [0, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, transactionTimeoutMs: 900001}}
- {name: a producer id without an epoch, api: InitProducerId, versions: [3, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, transactionTimeoutMs: 600000, producerId: 5}}
- {name: another producer id for a transactional id, api: InitProducerId, versions: [3, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, transactionTimeoutMs: 600000, producerId: 900000, producerEpoch: 0}}
- {name: a wrong epoch for a transactional id, api: InitProducerId, versions: [3, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, transactionTimeoutMs: 600000, producerId: "{producerId}", producerEpoch: 7}}
- {name: a producer bumps its epoch and retries, api: InitProducerId, versions: [3, 4, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, transactionTimeoutMs: 600000, producerId: "{producerId}", producerEpoch: 0}}
- {name: transactional ids are described, api: DescribeTransactions, ignore: [producerId, transactionStartTimeMs], because: IDs come in blocks and clocks differ, body: {transactionalIds: [t1, t2, ""]}}
- {name: an end without a transaction, api: EndTxn, versions: [0, 4], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, committed: false}}
- {name: a commit without a transaction, api: EndTxn, versions: [4, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, committed: true}}
- {name: an end of an unknown transactional id, api: EndTxn, versions: [0, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t2, producerId: "{producerId}", producerEpoch: 1, committed: true}}
- {name: an end without a transactional id, api: EndTxn, versions: [0, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: "", producerId: "{producerId}", producerEpoch: 1, committed: true}}
- {name: partitions for an unknown transactional id, api: AddPartitionsToTxn, versions: [0, 3], body: {v3AndBelowTransactionalId: t2, v3AndBelowProducerId: "{producerId}", v3AndBelowProducerEpoch: 1, v3AndBelowTopics: [{name: marked, partitions: [1]}]}}
- {name: partitions without a transactional id, api: AddPartitionsToTxn, versions: [3], body: {v3AndBelowTransactionalId: "", v3AndBelowProducerId: "{producerId}", v3AndBelowProducerEpoch: 1, v3AndBelowTopics: [{name: marked, partitions: [1]}]}}
- {name: partitions of another producer, api: AddPartitionsToTxn, versions: [0, 3], body: {v3AndBelowTransactionalId: t1, v3AndBelowProducerId: 900000, v3AndBelowProducerEpoch: 1, v3AndBelowTopics: [{name: marked, partitions: [1]}]}}
- {name: partitions of a fenced producer, api: AddPartitionsToTxn, versions: [1, 2, 3], body: {v3AndBelowTransactionalId: t1, v3AndBelowProducerId: "{producerId}", v3AndBelowProducerEpoch: 0, v3AndBelowTopics: [{name: marked, partitions: [1]}]}}
- {name: partitions that do not exist, api: AddPartitionsToTxn, versions: [0, 3], body: {v3AndBelowTransactionalId: t1, v3AndBelowProducerId: "{producerId}", v3AndBelowProducerEpoch: 1, v3AndBelowTopics: [{name: marked, partitions: [1, 7, -1]}, {name: nope, partitions: [0]}]}}
- {name: partitions are verified without a transaction, api: AddPartitionsToTxn, versions: [4, 5], body: {transactions: [{transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, verifyOnly: true, topics: [{name: marked, partitions: [0, 1]}]}]}}
- {name: a client adds partitions, api: AddPartitionsToTxn, versions: [0, 3], body: {v3AndBelowTransactionalId: t1, v3AndBelowProducerId: "{producerId}", v3AndBelowProducerEpoch: 1, v3AndBelowTopics: [{name: marked, partitions: [1]}]}}
- {name: partitions are verified, api: AddPartitionsToTxn, versions: [4, 5], body: {transactions: [{transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, verifyOnly: true, topics: [{name: marked, partitions: [0, 1]}]}]}}
- {name: several transactions are verified, api: AddPartitionsToTxn, versions: [5], body: {transactions: [{transactionalId: t2, producerId: 900000, verifyOnly: true, topics: [{name: marked, partitions: [1]}]}, {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, verifyOnly: true, topics: [{name: marked, partitions: [1]}]}]}}
- {name: partitions of a fenced producer are verified, api: AddPartitionsToTxn, versions: [4, 5], body: {transactions: [{transactionalId: t1, producerId: "{producerId}", producerEpoch: 0, verifyOnly: true, topics: [{name: marked, partitions: [0, 1]}]}]}}
- {name: offsets of a fenced producer, api: AddOffsetsToTxn, versions: [1, 2, 4], body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 0, groupId: pending}}
- {name: offsets are added, api: AddOffsetsToTxn, versions: [0, 4], body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, groupId: pending}}
- {name: a transaction is ongoing, api: DescribeTransactions, awaited: true, shows: ['"Ongoing"'], ignore: [producerId, transactionStartTimeMs], because: IDs come in blocks and clocks differ, body: {transactionalIds: [t1]}}
- {name: transactions by state, api: ListTransactions, versions: [0, 2], ignore: [producerId], because: they come in blocks, body: {stateFilters: [Ongoing, Dead, ongoing]}}
- {name: transactions by an unknown state, api: ListTransactions, ignore: [producerId], because: they come in blocks, body: {stateFilters: [Open]}}
- {name: transactions by producer, api: ListTransactions, ignore: [producerId], because: they come in blocks, body: {producerIdFilters: [900000]}}
- {name: transactions by duration, api: ListTransactions, versions: [1, 2], ignore: [producerId], because: they come in blocks, body: {durationFilter: 3600000}}
- {name: transactions by pattern, api: ListTransactions, ignore: [producerId], because: they come in blocks, body: {transactionalIdPattern: "t[0-9]"}}
- {name: transactions by part of their id, api: ListTransactions, ignore: [producerId], because: they come in blocks, body: {transactionalIdPattern: t}}
- {name: transactions by a malformed pattern, api: ListTransactions, ignore: [producerId], because: they come in blocks, body: {transactionalIdPattern: "t("}}
- {name: an end by a fenced producer, api: EndTxn, versions: [1, 2, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 0, committed: true}}
- {name: an end by another producer, api: EndTxn, versions: [0, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: 900000, producerEpoch: 1, committed: true}}
- {name: a commit, api: EndTxn, versions: [4], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, committed: true}}
- {name: the commit is complete, api: DescribeTransactions, awaited: true, shows: ['"CompleteCommit"'], ignore: [producerId, transactionStartTimeMs], because: IDs come in blocks and clocks differ, body: {transactionalIds: [t1]}}
- {name: the commit again, api: EndTxn, versions: [0, 4], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, committed: true}}
- {name: an abort after the commit, api: EndTxn, versions: [0, 4], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, committed: false}}
- {name: a broker adds partitions, api: AddPartitionsToTxn, versions: [4, 5], body: {transactions: [{transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, verifyOnly: false, topics: [{name: marked, partitions: [0, 1]}]}]}}
- {name: a commit with an epoch bump, api: EndTxn, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, committed: true}}
- {name: the commit with a bump is complete, api: DescribeTransactions, awaited: true, shows: ['"CompleteCommit"'], ignore: [producerId, transactionStartTimeMs], because: IDs come in blocks and clocks differ, body: {transactionalIds: [t1]}}
- {name: the commit with a bump again, api: EndTxn, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, committed: true}}
- {name: an abort in the committed epoch, api: EndTxn, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, committed: false}}
- {name: a commit in the next epoch, api: EndTxn, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 2, committed: true}}
- {name: a broker adds partitions too late, api: AddPartitionsToTxn, versions: [4, 5], body: {transactions: [{transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, verifyOnly: false, topics: [{name: marked, partitions: [0, 1]}]}]}}
- {name: an abort without partitions, api: EndTxn, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 2, committed: false}}
- {name: the abort is complete, api: DescribeTransactions, awaited: true, shows: ['"CompleteAbort"'], ignore: [producerId, transactionStartTimeMs], because: IDs come in blocks and clocks differ, body: {transactionalIds: [t1]}}
- {name: the abort again, api: EndTxn, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 2, committed: false}}
- {name: an abort two epochs late, api: EndTxn, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 1, committed: false}}
- {name: the next transaction begins, api: AddPartitionsToTxn, versions: [4, 5], body: {transactions: [{transactionalId: t1, producerId: "{producerId}", producerEpoch: 3, verifyOnly: false, topics: [{name: marked, partitions: [0, 1]}]}]}}
- {name: a new producer aborts the transaction, api: InitProducerId, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, transactionTimeoutMs: 600000}}
- {name: the fenced transaction is aborted, api: DescribeTransactions, awaited: true, shows: ['"CompleteAbort"'], ignore: [producerId, transactionStartTimeMs], because: IDs come in blocks and clocks differ, body: {transactionalIds: [t1]}}
- {name: a commit of the fenced transaction, api: EndTxn, versions: [4, 5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, producerId: "{producerId}", producerEpoch: 3, committed: true}}
- {name: the new producer gets its epoch, api: InitProducerId, versions: [5], ignore: [producerId], because: they come in blocks, body: {transactionalId: t1, transactionTimeoutMs: 600000}}
- {name: the new producer has no transaction, api: DescribeTransactions, awaited: true, shows: ['"Empty"'], ignore: [producerId, transactionStartTimeMs], because: IDs come in blocks and clocks differ, body: {transactionalIds: [t1]}}

# ---- the consumer group protocol
- {name: a topic for consumer groups, api: CreateTopics, body: {topics: [{name: assigned, numPartitions: 2, replicationFactor: 1}]}}
- {name: the topic for consumer groups has leaders, api: ListOffsets, awaited: true, body: {replicaId: -1, topics: [{name: assigned, partitions: [{partitionIndex: 0, timestamp: -1}, {partitionIndex: 1, timestamp: -1}]}]}}
- {name: no interval between assignments, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 32, resourceName: c2, configs: [{name: consumer.assignment.interval.ms, configOperation: 0, value: "0"}]}, {resourceType: 32, resourceName: c3, configs: [{name: consumer.assignment.interval.ms, configOperation: 0, value: "0"}]}, {resourceType: 32, resourceName: c1, configs: [{name: consumer.assignment.interval.ms, configOperation: 0, value: "0"}, {name: consumer.heartbeat.interval.ms, configOperation: 0, value: "6000"}]}]}}
- {name: the group config has arrived, api: DescribeConfigs, awaited: true, shows: ['"6000"'], body: {resources: [{resourceType: 32, resourceName: c1, configurationKeys: [consumer.heartbeat.interval.ms]}]}}
- {name: a heartbeat without a group, api: ConsumerGroupHeartbeat, body: {groupId: "", memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: a heartbeat without a member id, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: "", memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: a heartbeat with an empty instance id, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, instanceId: "", memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: a heartbeat with an empty rack, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, rackId: "", memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: a first heartbeat without a rebalance timeout, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: 0, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: a first heartbeat without a subscription, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: []}}
- {name: a first heartbeat with partitions, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, subscribedTopicNames: [assigned], topicPartitions: [{topicId: "{id:assigned}", partitions: [0]}]}}
- {name: a heartbeat with a bad epoch, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: -3}}
- {name: a static leave without an instance id, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: -2}}
- {name: an unknown assignor, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, serverAssignor: nope, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: a malformed subscription pattern, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, subscribedTopicRegex: "[", memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: []}}
- {name: a heartbeat for an unknown group, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: 1}}
- {name: a leave from an unknown group, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: -1}}
- {name: a consumer joins, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, serverAssignor: range, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: the consumer confirms, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: 2, topicPartitions: [{topicId: "{id:assigned}", partitions: [0, 1]}]}}
- {name: a heartbeat from the future, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: 9}}
- {name: a heartbeat from the past, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: 1}}
- {name: a heartbeat of an unknown consumer, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m9, memberEpoch: 2}}
- {name: a heartbeat of an unknown instance, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, instanceId: i9, memberEpoch: 2}}
- {name: the consumer group, api: ConsumerGroupDescribe, versions: [0, 1], body: {includeAuthorizedOperations: true, groupIds: [c1]}}
- {name: unknown consumer groups, api: ConsumerGroupDescribe, versions: [0, 1], body: {includeAuthorizedOperations: true, groupIds: [c9, ""]}}
- {name: a consumer group as a classic one, api: DescribeGroups, versions: [5, 6], body: {groups: [c1]}}
- {name: consumer groups in the list, api: ListGroups, body: {typesFilter: [consumer]}}
- {name: a static consumer joins, api: ConsumerGroupHeartbeat, ignore: [heartbeatIntervalMs], because: a member that waits gets a shorter interval, body: {groupId: c1, memberId: m2, instanceId: i, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: the first consumer must revoke, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: 2}}
- {name: the reconciling group, api: ConsumerGroupDescribe, versions: [0, 1], body: {includeAuthorizedOperations: true, groupIds: [c1]}}
- {name: the first consumer has revoked, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: 2, topicPartitions: [{topicId: "{id:assigned}", partitions: [1]}]}}
- {name: the static consumer gets its partition, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m2, instanceId: i, memberEpoch: 3}}
- {name: a commit with the member epoch, api: OffsetCommit, versions: [8, 9], body: {groupId: c1, memberId: "m1", generationIdOrMemberEpoch: 3, topics: [{name: assigned, partitions: [{partitionIndex: 1, committedOffset: 1}]}]}}
- {name: a commit with the assignment epoch, api: OffsetCommit, versions: [9], body: {groupId: c1, memberId: "m1", generationIdOrMemberEpoch: 2, topics: [{name: assigned, partitions: [{partitionIndex: 1, committedOffset: 1}]}]}}
- {name: a late commit of a revoked partition, api: OffsetCommit, versions: [9], body: {groupId: c1, memberId: "m1", generationIdOrMemberEpoch: 2, topics: [{name: assigned, partitions: [{partitionIndex: 0, committedOffset: 1}]}]}}
- {name: a commit from the future, api: OffsetCommit, versions: [9], body: {groupId: c1, memberId: "m1", generationIdOrMemberEpoch: 4, topics: [{name: assigned, partitions: [{partitionIndex: 1, committedOffset: 1}]}]}}
- {name: a commit from outside a consumer group, api: OffsetCommit, versions: [9], body: {groupId: c1, memberId: "", generationIdOrMemberEpoch: -1, topics: [{name: assigned, partitions: [{partitionIndex: 1, committedOffset: 1}]}]}}
- {name: offsets with the member epoch, api: OffsetFetch, versions: [9], body: {groups: [{groupId: c1, memberId: m1, memberEpoch: 3, topics: [{name: assigned, partitionIndexes: [0]}]}]}}
- {name: offsets with a stale epoch, api: OffsetFetch, versions: [9], body: {groups: [{groupId: c1, memberId: m1, memberEpoch: 2, topics: [{name: assigned, partitionIndexes: [0]}]}]}}
- {name: offsets for an unknown consumer, api: OffsetFetch, versions: [9], body: {groups: [{groupId: c1, memberId: m9, memberEpoch: 3, topics: [{name: assigned, partitionIndexes: [0]}]}]}}
- {name: delete a subscribed offset of a consumer group, api: OffsetDelete, body: {groupId: c1, topics: [{name: assigned, partitions: [{partitionIndex: 1}]}]}}
- {name: delete a consumer group with members, api: DeleteGroups, body: {groupsNames: [c1]}}
- {name: an instance id that is in use, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m3, instanceId: i, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: the static consumer leaves, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m2, instanceId: i, memberEpoch: -2}}
- {name: the group without its static consumer, api: ConsumerGroupDescribe, versions: [0, 1], body: {includeAuthorizedOperations: true, groupIds: [c1]}}
- {name: the static consumer returns, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m3, instanceId: i, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [assigned]}}
- {name: the replaced consumer is fenced, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m2, instanceId: i, memberEpoch: 3}}
- {name: a classic heartbeat for a consumer, api: Heartbeat, body: {groupId: c1, memberId: m1, generationId: 3}}
- {name: a worker joins a consumer group, api: JoinGroup, versions: [3, 9], body: {groupId: c1, sessionTimeoutMs: 30000, rebalanceTimeoutMs: 30000, protocolType: connect, protocols: [{name: range, metadata: AAA=}]}}
- {name: an administrator removes consumers, api: LeaveGroup, body: {groupId: c1, members: [{memberId: "", groupInstanceId: i}, {memberId: m9}]}}
- {name: the last consumer leaves, api: ConsumerGroupHeartbeat, body: {groupId: c1, memberId: m1, memberEpoch: -1}}
- {name: the empty consumer group, api: ConsumerGroupDescribe, versions: [0, 1], body: {includeAuthorizedOperations: true, groupIds: [c1]}}
- {name: delete an empty consumer group, api: DeleteGroups, body: {groupsNames: [c1]}}
- {name: the deleted consumer group, api: ConsumerGroupDescribe, versions: [0, 1], body: {includeAuthorizedOperations: true, groupIds: [c1]}}
- {name: a blank group id, api: ConsumerGroupHeartbeat, body: {groupId: " ", memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], serverAssignor: range, subscribedTopicNames: [assigned]}}
- {name: a heartbeat without a member id in version 0, api: ConsumerGroupHeartbeat, versions: [0], body: {groupId: c2, memberId: "", memberEpoch: 1}}
- {name: a first heartbeat without a list of partitions, api: ConsumerGroupHeartbeat, body: {groupId: c2, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, serverAssignor: range, subscribedTopicNames: [assigned]}}
- {name: a subscription pattern with a lookahead, api: ConsumerGroupHeartbeat, shows: ['"errorCode":128'], body: {groupId: c2, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicRegex: '(?=a)a'}}
- {name: a subscription pattern with a backreference, api: ConsumerGroupHeartbeat, shows: ['"errorCode":128'], body: {groupId: c2, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicRegex: '(a)\1'}}
- {name: a subscription pattern with an unbalanced parenthesis, api: ConsumerGroupHeartbeat, shows: ['"errorCode":128'], body: {groupId: c2, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicRegex: 'a)(b'}}
- {name: a subscription pattern with a reversed range, api: ConsumerGroupHeartbeat, shows: ['"errorCode":128'], body: {groupId: c2, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicRegex: '[b-a]'}}
- {name: a consumer without topics, api: ConsumerGroupHeartbeat, body: {groupId: c2, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: []}}
- {name: a subscription to a missing topic, api: ConsumerGroupHeartbeat, body: {groupId: c2, memberId: m1, memberEpoch: 1, subscribedTopicNames: [nowhere, "no/name"]}}
- {name: a consumer claims partitions that do not exist, api: ConsumerGroupHeartbeat, body: {groupId: c2, memberId: m1, memberEpoch: 2, topicPartitions: [{topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitions: [-1, 7]}]}}
- {name: a subscription pattern that only RE2 accepts, api: ConsumerGroupHeartbeat, ignore: [heartbeatIntervalMs], because: a member that waits gets a shorter interval, body: {groupId: c2, memberId: m1, memberEpoch: 2, subscribedTopicRegex: '{x}|\Qass\E[\w-.]gned'}}
- {name: the pattern is resolved, api: ConsumerGroupHeartbeat, awaited: true, shows: ['"partitions":[0,1]'], body: {groupId: c2, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [nowhere, "no/name"]}}
- {name: the previous epoch with assigned partitions, api: ConsumerGroupHeartbeat, shows: ['"errorCode":0'], body: {groupId: c2, memberId: m1, memberEpoch: 2, rebalanceTimeoutMs: 60000, subscribedTopicNames: [nowhere, "no/name"], topicPartitions: [{topicId: "{id:assigned}", partitions: [0]}]}}
- {name: the previous epoch with other partitions, api: ConsumerGroupHeartbeat, shows: ['"errorCode":110'], body: {groupId: c2, memberId: m1, memberEpoch: 2, topicPartitions: [{topicId: "{id:assigned}", partitions: [5]}]}}
- {name: the previous epoch without a list of partitions, api: ConsumerGroupHeartbeat, shows: ['"errorCode":110'], body: {groupId: c2, memberId: m1, memberEpoch: 2}}
- {name: the pattern is removed, api: ConsumerGroupHeartbeat, body: {groupId: c2, memberId: m1, memberEpoch: 3, subscribedTopicRegex: ""}}
- {name: the previous epoch during a revocation, api: ConsumerGroupHeartbeat, shows: ['"errorCode":110'], body: {groupId: c2, memberId: m1, memberEpoch: 2, topicPartitions: []}}
- {name: a heartbeat that does not confirm the revocation, api: ConsumerGroupHeartbeat, body: {groupId: c2, memberId: m1, memberEpoch: 3, topicPartitions: [{topicId: "{id:assigned}", partitions: [0]}]}}
- {name: a group and its duplicate, api: ConsumerGroupDescribe, body: {groupIds: [c2, c2]}}
- {name: no consumer groups, api: ConsumerGroupDescribe, body: {groupIds: []}}
- {name: a leave of an unknown consumer, api: ConsumerGroupHeartbeat, body: {groupId: c2, memberId: m9, memberEpoch: -1}}
- {name: a static leave of a dynamic consumer, api: ConsumerGroupHeartbeat, body: {groupId: c2, memberId: m1, memberEpoch: -2, instanceId: i}}
- {name: a leave during a revocation, api: ConsumerGroupHeartbeat, body: {groupId: c2, memberId: m1, memberEpoch: -1}}
- {name: a second leave, api: ConsumerGroupHeartbeat, shows: ['"errorCode":25'], body: {groupId: c2, memberId: m1, memberEpoch: -1}}
- {name: a heartbeat after the leave, api: ConsumerGroupHeartbeat, shows: ['"errorCode":25'], body: {groupId: c2, memberId: m1, memberEpoch: 3}}

# ---- conversion between the two group protocols
- {name: a consumer starts a mixed group, api: ConsumerGroupHeartbeat, body: {groupId: c3, memberId: m1, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], serverAssignor: range, subscribedTopicNames: [assigned]}}
- {name: a classic member with a malformed subscription, api: JoinGroup, differs: Apache Kafka reports an unknown server error, body: {groupId: c3, memberId: k1, sessionTimeoutMs: 60000, rebalanceTimeoutMs: 60000, protocolType: consumer, protocols: [{name: range, metadata: "AAA="}]}}
- {name: a classic member joins a consumer group, api: JoinGroup, body: {groupId: c3, memberId: k1, sessionTimeoutMs: 60000, rebalanceTimeoutMs: 60000, protocolType: consumer, protocols: [{name: range, metadata: "AAAAAAABAAhhc3NpZ25lZP////8="}]}}
- {name: its sync with an old generation, api: SyncGroup, body: {groupId: c3, memberId: k1, generationId: 2, protocolType: consumer, protocolName: range}}
- {name: its first assignment is empty, api: SyncGroup, shows: ['"errorCode":0'], body: {groupId: c3, memberId: k1, generationId: 3, protocolType: consumer, protocolName: range}}
- {name: it waits for the revocation, api: Heartbeat, shows: ['"errorCode":0'], body: {groupId: c3, memberId: k1, generationId: 3}}
- {name: the consumer revokes for the classic member, api: ConsumerGroupHeartbeat, body: {groupId: c3, memberId: m1, memberEpoch: 2}}
- {name: the consumer confirms for the classic member, api: ConsumerGroupHeartbeat, body: {groupId: c3, memberId: m1, memberEpoch: 2, topicPartitions: [{topicId: "{id:assigned}", partitions: [1]}]}}
- {name: the classic member must rejoin, api: Heartbeat, shows: ['"errorCode":27'], body: {groupId: c3, memberId: k1, generationId: 3}}
- {name: the classic member rejoins, api: JoinGroup, body: {groupId: c3, memberId: k1, sessionTimeoutMs: 60000, rebalanceTimeoutMs: 60000, protocolType: consumer, protocols: [{name: range, metadata: "AAAAAAABAAhhc3NpZ25lZP////8="}]}}
- {name: the classic member gets its partition, api: SyncGroup, shows: ['"errorCode":0'], body: {groupId: c3, memberId: k1, generationId: 3, protocolType: consumer, protocolName: range}}
- {name: the mixed group, api: ConsumerGroupDescribe, shows: ['Stable'], body: {groupIds: [c3]}}
- {name: the last consumer leaves the mixed group, api: ConsumerGroupHeartbeat, body: {groupId: c3, memberId: m1, memberEpoch: -1}}
- {name: the downgraded group is no consumer group, api: ConsumerGroupDescribe, shows: ['"errorCode":69'], body: {groupIds: [c3]}}
- {name: a late heartbeat for the downgraded group, api: ConsumerGroupHeartbeat, shows: ['"errorCode":69'], body: {groupId: c3, memberId: m1, memberEpoch: 3}}
- {name: the downgraded group rebalances, api: Heartbeat, shows: ['"errorCode":27'], body: {groupId: c3, memberId: k1, generationId: 3}}
- {name: the classic member leads the downgraded group, api: JoinGroup, body: {groupId: c3, memberId: k1, sessionTimeoutMs: 60000, rebalanceTimeoutMs: 60000, protocolType: consumer, protocols: [{name: range, metadata: "AAAAAAABAAhhc3NpZ25lZP////8="}]}}
- {name: the leader assigns in the downgraded group, api: SyncGroup, shows: ['"errorCode":0'], body: {groupId: c3, memberId: k1, generationId: 4, protocolType: consumer, protocolName: range, assignments: [{memberId: k1, assignment: "AAAAAAABAAhhc3NpZ25lZAAAAAIAAAAAAAAAAf////8="}]}}
- {name: a consumer upgrades the group, api: ConsumerGroupHeartbeat, ignore: [heartbeatIntervalMs], because: a member that waits gets a shorter interval, body: {groupId: c3, memberId: m2, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], serverAssignor: range, subscribedTopicNames: [assigned]}}
- {name: the upgraded group, api: ConsumerGroupDescribe, shows: ['Reconciling'], body: {groupIds: [c3]}}
- {name: both members are removed, api: LeaveGroup, body: {groupId: c3, members: [{memberId: k1}, {memberId: m2}]}}
- {name: delete the converted groups, api: DeleteGroups, body: {groupsNames: [c2, c3]}}

# ---- delegation tokens need a login
- {name: CreateDelegationToken over PLAINTEXT, api: CreateDelegationToken, versions: [1, 3], body: {maxLifetimeMs: -1}}
- {name: CreateDelegationToken for another owner over PLAINTEXT, api: CreateDelegationToken, versions: [3], body: {ownerPrincipalType: User, ownerPrincipalName: orders}}
- {name: RenewDelegationToken over PLAINTEXT, api: RenewDelegationToken, versions: [1, 2], body: {hmac: {text: unknown}}}
- {name: ExpireDelegationToken over PLAINTEXT, api: ExpireDelegationToken, versions: [1, 2], body: {hmac: {text: unknown}}}
- {name: DescribeDelegationToken over PLAINTEXT, api: DescribeDelegationToken, versions: [1, 3], body: {owners: null}}
