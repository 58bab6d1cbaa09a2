# Sent after the two brokers have swapped their volumes: each reads what the other stored for the other files.

- {name: stored ACLs, api: DescribeAcls, shows: ["CN=a,O=b:c", "User:everything"], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: stored quotas, api: DescribeClientQuotas, shows: ["CN=a b,O=ä/*", "12.5", 127.0.0.9], body: {components: []}}
- {name: stored credentials, api: DescribeUserScramCredentials, shows: [ann, "16384"], body: {users: null}}
- {name: a stored SCRAM-SHA-256 credential, api: DescribeAcls, user: ann, mechanism: SCRAM-SHA-256, shows: ["User:everything"], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: a stored SCRAM-SHA-512 credential, api: DescribeAcls, user: ann, mechanism: SCRAM-SHA-512, shows: ["User:everything"], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: a stored ACL allows, api: Metadata, user: everything, shows: [partitionIndex], body: {topics: [{name: orders}]}}
- {name: a stored ACL denies, api: Metadata, user: deny-host, shows: ['"errorCode":29'], body: {topics: [{name: orders}]}}
- {name: stored topic IDs, api: Metadata, shows: [partitionIndex], body: {allowAutoTopicCreation: false, topics: [{name: orders-eu}, {name: audit}]}}
- {name: stored consumer groups, api: ConsumerGroupDescribe, awaited: true, shows: ['"memberType":0', '"instanceId":"i"', 'orders-eu'], body: {groupIds: [orders-live, orders-pattern]}}
- {name: stored downgrades and deletions, api: ListGroups, shows: ['orders-classic'], body: {}}
- {name: a stored assignment epoch, api: OffsetCommit, versions: [9], shows: ['"errorCode":113'], body: {groupId: orders-live, memberId: m1, generationIdOrMemberEpoch: 1, topics: [{name: orders, partitions: [{partitionIndex: 1, committedOffset: 1}]}]}}
- {name: a stored revocation is confirmed, api: ConsumerGroupHeartbeat, shows: ['"errorCode":0'], body: {groupId: orders-live, memberId: m1, memberEpoch: 2, topicPartitions: [{topicId: "{id:orders}", partitions: [1]}]}}
- {name: a stored static member gets the partition, api: ConsumerGroupHeartbeat, shows: ['"partitions":[0]'], body: {groupId: orders-live, memberId: m2, memberEpoch: 3, instanceId: i}}
- {name: a stored classic member must rejoin, api: Heartbeat, shows: ['"errorCode":27'], body: {groupId: orders-live, memberId: k3, generationId: 4}}
- {name: the group after the change of coordinator, api: ConsumerGroupDescribe, shows: ['Reconciling'], body: {groupIds: [orders-live]}}
- {name: stored start offsets, api: DescribeShareGroupOffsets, awaited: true, shows: ['audit', '"startOffset":1'], body: {groups: [{groupId: orders-share, topics: null}]}}
- {name: a stored streams group, api: StreamsGroupDescribe, shows: ['"partitions":[0,1]'], body: {groupIds: [orders-streams]}}
