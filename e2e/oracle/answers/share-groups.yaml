# Share groups. These requests follow those of requests.yaml, which describes the fields.

- {name: settings of a share group, api: IncrementalAlterConfigs, body: {resources: [{resourceType: 32, resourceName: s1, configs: [{name: share.assignment.interval.ms, configOperation: 0, value: "0"}]}]}}
- {name: a topic of jobs, api: CreateTopics, ignore: [configs], because: earlier requests compare them, body: {timeoutMs: 60000, topics: [{name: jobs, numPartitions: 1, replicationFactor: 1}]}}
- {name: the jobs have a leader, api: ListOffsets, awaited: true, body: {replicaId: -1, topics: [{name: jobs, partitions: [{partitionIndex: 0, timestamp: -1}]}]}}
- {name: six jobs, api: Produce, versions: [12], body: {acks: -1, timeoutMs: 60000, topicData: [{name: jobs, partitionData: [{index: 0, records: {values: [a, b, c, d, e, f]}}]}]}}

# ---- the share coordinator
- {name: a share coordinator, api: FindCoordinator, awaited: true, body: {keyType: 2, coordinatorKeys: ["g1:9QAAAAAAAAAAAAAAAAAAAA:0"]}}
- {name: a malformed share key, api: FindCoordinator, ignore: [errorMessage], because: Apache Kafka gives no reason, body: {keyType: 2, coordinatorKeys: [g1, "g1:x:0"]}}
- {name: the summary of no state, api: ReadShareGroupStateSummary, awaited: true, versions: [0, 1], body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0}]}]}}
- {name: read no state, api: ReadShareGroupState, ignore: [errorMessage], because: between brokers it is the error's name, body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0}]}]}}
- {name: initialize state, api: InitializeShareGroupState, shows: ['"errorCode":0'], body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, stateEpoch: 2, startOffset: 10}]}]}}
- {name: initialize with an old state epoch, api: InitializeShareGroupState, ignore: [errorMessage], because: between brokers it is the error's name, body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, stateEpoch: 1, startOffset: 0}]}]}}
- {name: a leader reads state, api: ReadShareGroupState, body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, leaderEpoch: 3}]}]}}
- {name: write state, api: WriteShareGroupState, shows: ['"errorCode":0'], body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, stateEpoch: 2, leaderEpoch: 3, startOffset: 10, deliveryCompleteCount: 0, stateBatches: [{firstOffset: 10, lastOffset: 29, deliveryState: 0, deliveryCount: 1}]}]}]}}
- {name: write overlapping state, api: WriteShareGroupState, body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, stateEpoch: 2, leaderEpoch: 3, startOffset: 12, deliveryCompleteCount: 6, stateBatches: [{firstOffset: 15, lastOffset: 19, deliveryState: 2, deliveryCount: 1}, {firstOffset: 20, lastOffset: 20, deliveryState: 4, deliveryCount: 1}, {firstOffset: 25, lastOffset: 34, deliveryState: 0, deliveryCount: 2}]}]}]}}
- {name: write with an old leader epoch, api: WriteShareGroupState, ignore: [errorMessage], because: between brokers it is the error's name, shows: ['"errorCode":74'], body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, stateEpoch: 2, leaderEpoch: 2, startOffset: 40, deliveryCompleteCount: 0, stateBatches: []}]}]}}
- {name: write with an old state epoch, api: WriteShareGroupState, ignore: [errorMessage], because: between brokers it is the error's name, shows: ['"errorCode":124'], body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, stateEpoch: 1, leaderEpoch: 3, startOffset: 40, deliveryCompleteCount: 0, stateBatches: []}]}]}}
- {name: the combined state, api: ReadShareGroupState, shows: ['"lastOffset":34'], body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, leaderEpoch: 3}]}]}}
- {name: an old leader reads state, api: ReadShareGroupState, ignore: [errorMessage], because: between brokers it is the error's name, body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, leaderEpoch: 2}]}]}}
- {name: the summary of state, api: ReadShareGroupStateSummary, versions: [0, 1], body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0, leaderEpoch: 3}]}]}}
- {name: state of an unknown topic, api: ReadShareGroupState, differs: Apache Kafka reports the missing state before the missing topic, body: {groupId: raw, topics: [{topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitions: [{partition: 0}]}]}}
- {name: delete state, api: DeleteShareGroupState, body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0}]}]}}
- {name: the summary of deleted state, api: ReadShareGroupStateSummary, body: {groupId: raw, topics: [{topicId: "{id:jobs}", partitions: [{partition: 0}]}]}}

# ---- membership and offsets
- {name: share groups that do not exist, api: ShareGroupDescribe, body: {groupIds: [s1]}}
- {name: offsets of a missing share group, api: DescribeShareGroupOffsets, body: {groups: [{groupId: s1, topics: null}]}}
- {name: a share heartbeat without topics, api: ShareGroupHeartbeat, body: {groupId: s1, memberId: m1, memberEpoch: 0}}
- {name: a share heartbeat for a missing group, api: ShareGroupHeartbeat, body: {groupId: s1, memberId: m1, memberEpoch: 1}}
- {name: start offsets create a share group, api: AlterShareGroupOffsets, body: {groupId: s1, topics: [{topicName: jobs, partitions: [{partitionIndex: 0, startOffset: 0}]}, {topicName: nowhere, partitions: [{partitionIndex: 0, startOffset: 0}]}]}}
- {name: the first start offsets, api: DescribeShareGroupOffsets, shows: ['"lag":6'], body: {groups: [{groupId: s1, topics: null}]}}
- {name: a share consumer joins, api: ShareGroupHeartbeat, ignore: [memberEpoch, groupEpoch, assignmentEpoch], because: altering offsets raises the group epoch, shows: ['"partitions":[0]'], body: {groupId: s1, memberId: m1, memberEpoch: 0, rackId: r, subscribedTopicNames: [jobs]}}
- {name: a share heartbeat with a wrong epoch, api: ShareGroupHeartbeat, body: {groupId: s1, memberId: m1, memberEpoch: 99}}
- {name: a share heartbeat of an unknown member, api: ShareGroupHeartbeat, body: {groupId: s1, memberId: m9, memberEpoch: 1}}
- {name: the share group, api: ShareGroupDescribe, ignore: [memberEpoch, groupEpoch, assignmentEpoch], because: altering offsets raises the group epoch, body: {groupIds: [s1], includeAuthorizedOperations: true}}
- {name: share groups in the list, api: ListGroups, shows: ['s1'], body: {typesFilter: [share]}}
- {name: a consumer joins a share group, api: ConsumerGroupHeartbeat, body: {groupId: s1, memberId: m2, memberEpoch: 0, rebalanceTimeoutMs: 60000, topicPartitions: [], subscribedTopicNames: [jobs]}}
- {name: reset a share group with members, api: AlterShareGroupOffsets, body: {groupId: s1, topics: [{topicName: jobs, partitions: [{partitionIndex: 0, startOffset: 1}]}]}}
- {name: delete offsets of a share group with members, api: DeleteShareGroupOffsets, body: {groupId: s1, topics: [{topicName: jobs}]}}
- {name: delete a share group with members, api: DeleteGroups, body: {groupsNames: [s1]}}
- {name: the share consumer leaves, api: ShareGroupHeartbeat, body: {groupId: s1, memberId: m1, memberEpoch: -1}}

# ---- delivery; the leader does not check membership
- {name: a share fetch without a session, api: ShareFetch, ignore: [errorMessage], because: Apache Kafka gives no reason, versions: [1, 2], body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 1}}
- {name: an acknowledgement cannot open a session, api: ShareAcknowledge, ignore: [errorMessage], because: Apache Kafka gives no reason, versions: [1, 2], body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 0}}
- {name: acknowledgements in a first share fetch, api: ShareFetch, ignore: [errorMessage], because: Apache Kafka gives no reason, body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 0, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0, acknowledgementBatches: [{firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1]}]}]}]}}
- {name: a share fetch with a record limit, api: ShareFetch, shows: ['"lastOffset":3'], body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 0, shareAcquireMode: 1, maxWaitMs: 20000, minBytes: 1, maxRecords: 4, batchSize: 4, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0}]}]}}
- {name: another member gets the rest, api: ShareFetch, versions: [1], shows: ['"firstOffset":4'], body: {groupId: s1, memberId: bWVtYmVyLXR3by0wMDAwMg, shareSessionEpoch: 0, maxWaitMs: 20000, minBytes: 1, maxRecords: 100, batchSize: 100, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0}]}]}}
- {name: a wrong share session epoch, api: ShareAcknowledge, ignore: [errorMessage], because: Apache Kafka gives no reason, shows: ['"errorCode":123'], body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 7}}
- {name: acknowledge another member's record, api: ShareAcknowledge, shows: ['"errorCode":121'], body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 1, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0, acknowledgementBatches: [{firstOffset: 3, lastOffset: 4, acknowledgeTypes: [1]}]}]}]}}
- {name: overlapping acknowledgements, api: ShareAcknowledge, ignore: [errorMessage], because: Apache Kafka gives no reason, body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 2, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0, acknowledgementBatches: [{firstOffset: 0, lastOffset: 2, acknowledgeTypes: [1]}, {firstOffset: 1, lastOffset: 3, acknowledgeTypes: [1]}]}]}]}}
- {name: an unknown acknowledgement type, api: ShareAcknowledge, ignore: [errorMessage], because: Apache Kafka gives no reason, body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 3, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0, acknowledgementBatches: [{firstOffset: 0, lastOffset: 0, acknowledgeTypes: [9]}]}]}]}}
- {name: a renewal without its flag, api: ShareAcknowledge, ignore: [errorMessage], because: Apache Kafka gives no reason, body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 4, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0, acknowledgementBatches: [{firstOffset: 0, lastOffset: 0, acknowledgeTypes: [4]}]}]}]}}
- {name: a renewal, api: ShareAcknowledge, body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 5, isRenewAck: true, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0, acknowledgementBatches: [{firstOffset: 0, lastOffset: 3, acknowledgeTypes: [4]}]}]}]}}
- {name: acknowledgements of each type, api: ShareAcknowledge, body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 6, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0, acknowledgementBatches: [{firstOffset: 0, lastOffset: 3, acknowledgeTypes: [1, 2, 3, 1]}]}]}]}}
- {name: the lag leaves out finished records, api: DescribeShareGroupOffsets, ignore: [startOffset], because: Apache Kafka's trails by one write, shows: ['"lag":3'], body: {groups: [{groupId: s1, topics: null}]}}
- {name: a share fetch acknowledges and gets the released record, api: ShareFetch, shows: ['"deliveryCount":2'], body: {groupId: s1, memberId: bWVtYmVyLXR3by0wMDAwMg, shareSessionEpoch: 1, maxWaitMs: 20000, minBytes: 1, maxRecords: 100, batchSize: 100, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0, acknowledgementBatches: [{firstOffset: 4, lastOffset: 5, acknowledgeTypes: [1]}]}]}]}}
- {name: a last acknowledgement closes the session, api: ShareAcknowledge, body: {groupId: s1, memberId: bWVtYmVyLXR3by0wMDAwMg, shareSessionEpoch: -1, topics: [{topicId: "{id:jobs}", partitions: [{partitionIndex: 0, acknowledgementBatches: [{firstOffset: 1, lastOffset: 1, acknowledgeTypes: [1]}]}]}]}}
- {name: a share fetch closes the session, api: ShareFetch, body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: -1}}
- {name: the closed share session, api: ShareAcknowledge, ignore: [errorMessage], because: Apache Kafka gives no reason, shows: ['"errorCode":122'], body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 7}}
- {name: a share fetch of an unknown topic, api: ShareFetch, differs: Apache Kafka fails the whole request with an unknown server error, body: {groupId: s1, memberId: bWVtYmVyLW9uZS0wMDAwMQ, shareSessionEpoch: 0, maxRecords: 1, batchSize: 1, topics: [{topicId: "9QAAAAAAAAAAAAAAAAAAAA", partitions: [{partitionIndex: 0}]}]}}
- {name: no lag remains, api: DescribeShareGroupOffsets, ignore: [startOffset], because: Apache Kafka's trails by one write, shows: ['"lag":0'], body: {groups: [{groupId: s1, topics: [{topicName: jobs, partitions: [0]}, {topicName: nowhere, partitions: [0]}]}]}}
- {name: delete offsets of a share group, api: DeleteShareGroupOffsets, body: {groupId: s1, topics: [{topicName: jobs}, {topicName: nowhere}]}}
- {name: the deleted start offsets, api: DescribeShareGroupOffsets, body: {groups: [{groupId: s1, topics: null}]}}
- {name: delete a share group, api: DeleteGroups, shows: ['"errorCode":0'], body: {groupsNames: [s1]}}
