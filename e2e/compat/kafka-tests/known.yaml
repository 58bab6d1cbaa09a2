# The tests that fail although Ottla works as intended. The causes are model-labelled:
#   difference      docs/differences.md lists it, with its reason
#   harness         it comes from the way in which the tests run here
#   not-applicable  the test does not apply, but the runner cannot detect that; it is not counted as failed
#   wording         Ottla's error message has other words
# Before you add a test, run it with --keep-going: its first failure can hide a fault.

- cause: difference
  reason: "Metadata returns the topic that it has created, if the broker already knows it."
  tests:
    - org.apache.kafka.server.MetadataRequestTest#testAutoTopicCreation

- cause: difference
  reason: "A share group takes two epochs for new partitions."
  tests:
    - kafka.server.ShareGroupHeartbeatRequestTest#testGroupCoordinatorChange
    - kafka.server.ShareGroupHeartbeatRequestTest#testMemberLeavingAndRejoining
    - kafka.server.ShareGroupHeartbeatRequestTest#testPartitionAssignmentWithChangingTopics
    - kafka.server.ShareGroupHeartbeatRequestTest#testShareGroupHeartbeatIsAccessibleWhenShareGroupIsEnabled
    - kafka.server.ShareGroupHeartbeatRequestTest#testShareGroupHeartbeatWithMultipleMembers

- cause: difference
  reason: "A share group's first position is stored at once."
  tests:
    - org.apache.kafka.clients.consumer.ShareConsumerTest#testDescribeShareGroupOffsetsForEmptySharePartition

- cause: difference
  reason: "A streams group is still described after a downgrade of `streams.version`."
  tests:
    - org.apache.kafka.tools.streams.DeleteStreamsGroupTest#testDeleteAllGroupsAfterVersionDowngrade

- cause: difference
  reason: "A streams member that reports other tasks gets its assignment again."
  tests:
    - kafka.server.StreamsGroupHeartbeatRequestTest#testDynamicGroupConfig

- cause: difference
  reason: "A waiting member gets a shorter heartbeat interval, and its group is converted later."
  tests:
    - kafka.server.ConsumerProtocolMigrationTest#testOnlineMigrationWithCooperativeAssignmentStrategyAndDynamicMembers
    - kafka.server.ConsumerProtocolMigrationTest#testOnlineMigrationWithCooperativeAssignmentStrategyAndStaticMembers
    - kafka.server.ConsumerProtocolMigrationTest#testOnlineMigrationWithEagerAssignmentStrategyAndDynamicMembers
    - kafka.server.ConsumerProtocolMigrationTest#testOnlineMigrationWithEagerAssignmentStrategyAndStaticMembers

- cause: difference
  reason: "After all replicas have crashed, the longest log leads."
  tests:
    - org.apache.kafka.server.EligibleLeaderReplicasIntegrationTest#testElrMemberShouldBeKickOutWhenUncleanShutdown
    - org.apache.kafka.server.EligibleLeaderReplicasIntegrationTest#testLastKnownLeaderShouldBeElectedIfEmptyElr

- cause: difference
  reason: "AlterReplicaLogDirs does not limit the length of a topic name."
  tests:
    - kafka.api.PlaintextAdminIntegrationTest#testLongTopicNames

- cause: difference
  reason: "Another request during a SASL login closes the connection without a response."
  tests:
    - kafka.server.SaslApiVersionsRequestTest#testApiVersionsRequestAfterSaslHandshakeRequest

- cause: difference
  reason: "ApiVersions also lists Ottla's own APIs, and the versions of Kafka 4.4."
  tests:
    - kafka.server.ApiVersionsRequestTest#testApiVersionsRequestValidationV0
    - kafka.server.ApiVersionsRequestTest#testApiVersionsRequestValidationV0ThroughControllerListener
    - kafka.server.SaslApiVersionsRequestTest#testApiVersionsRequestBeforeSaslHandshakeRequest
    - kafka.server.SaslApiVersionsRequestTest#testApiVersionsRequestWithUnsupportedVersion

- cause: difference
  reason: "Fetch returns no partial batch."
  tests:
    - kafka.server.FetchRequestTest#testBrokerRespectsPartitionsOrderAndSizeLimits

- cause: difference
  reason: "Groups and members are sorted by id; the test expects the order of a Java hash table."
  tests:
    - kafka.server.ConsumerGroupDescribeRequestTest#testConsumerGroupDescribeWithNewGroupCoordinator
    - kafka.server.ListGroupsRequestTest#testListGroupsWithNewConsumerGroupProtocol

- cause: difference
  reason: "Metadata waits for the topic that it creates."
  tests:
    - kafka.server.DeleteTopicsRequestTest#testDeleteTopicsVersions
    - kafka.server.DeleteTopicsRequestTest#testValidDeleteTopicRequests

- cause: difference
  reason: "Ottla has other loggers."
  tests:
    - kafka.api.PlaintextAdminIntegrationTest#testDescribeConfigsForLog4jLogLevels
    - kafka.api.PlaintextAdminIntegrationTest#testIncrementalAlterConfigsForLog4jLogLevels
    - kafka.api.PlaintextAdminIntegrationTest#testIncrementalAlterConfigsForLog4jLogLevelsCanResetLoggerToCurrentRoot
    - kafka.api.PlaintextAdminIntegrationTest#testIncrementalAlterConfigsForLog4jLogLevelsDoesNotWorkWithInvalidConfigs
    - org.apache.kafka.server.KRaftClusterTest#testSetLog4jConfigurations
    - org.apache.kafka.tools.ConfigCommandIntegrationTest#testBrokerLoggerConfigUpdate

- cause: difference
  reason: "Ottla supports `metadata.version` from 3.7 to 4.4."
  tests:
    - kafka.server.ApiVersionsResponseIntegrationTest#testSendV3ApiVersionsRequest
    - kafka.server.ApiVersionsResponseIntegrationTest#testSendV4ApiVersionsRequest

- cause: difference
  reason: "Produce does not list the records with invalid timestamps."
  tests:
    - kafka.server.ProduceRequestTest#testProduceWithInvalidTimestamp

- cause: difference
  reason: "The TLS configs are not dynamic."
  tests:
    - org.apache.kafka.tools.ConfigCommandIntegrationTest#testDynamicBrokerConfigUpdateUsingKraft
    - org.apache.kafka.tools.ConfigCommandIntegrationTest#testUpdatePerBrokerConfigWithListenerNameInKRaftThenShouldSuccessful

- cause: difference
  reason: "The broker archives transaction markers for a share group."
  tests:
    - org.apache.kafka.clients.consumer.ShareConsumerTest#testAlterReadCommittedToReadUncommittedIsolationLevelWithRejectAck
    - org.apache.kafka.clients.consumer.ShareConsumerTest#testAlterReadCommittedToReadUncommittedIsolationLevelWithReleaseAck

- cause: difference
  reason: "`kraft.version` cannot be raised."
  tests:
    - org.apache.kafka.tools.FeatureCommandTest#testUpgradeWithReleaseVersion

- cause: harness
  reason: "DescribeConfigs lists `ottla.http.listener`, which the harness sets, and the keys of Kafka 4.4."
  tests:
    - kafka.api.PlaintextAdminIntegrationTest#testDescribeAndAlterConfigs
    - org.apache.kafka.clients.admin.StaticBrokerConfigTest#testInternalConfigsDoNotReturnForDescribeConfigs

- cause: harness
  reason: "The test passes only if it reads the metadata before its new topic arrives there."
  tests:
    - org.apache.kafka.clients.producer.ProducerFailureHandlingTest#testCannotSendToInternalTopic

- cause: harness
  reason: "An interrupted consumer sometimes closes without sending its request to leave. Kafka marks the test as flaky (KAFKA-18031)."
  tests:
    - kafka.api.PlaintextConsumerTest#testCloseLeavesGroupOnInterrupt

- cause: not-applicable
  reason: "The test expects the API versions, fields, config keys or feature levels of 4.3, and Ottla has those of 4.4."
  tests:
    - kafka.server.ApiVersionsRequestTest#testApiVersionsRequestWithUnsupportedVersion
    - kafka.server.StreamsGroupHeartbeatRequestTest#testFencedMemberCanRejoinWithEpochZero
    - org.apache.kafka.clients.admin.StaticBrokerConfigTest#testInternalConfigsDoNotReturnForCreateTopics
    - org.apache.kafka.tools.BrokerApiVersionsCommandTest#testBrokerApiVersionsCommandOutput

- cause: not-applicable
  reason: "The test expects the feature levels or API versions of a development build."
  tests:
    - kafka.server.ApiVersionsRequestTest#testApiVersionsRequest
    - kafka.server.ApiVersionsRequestTest#testApiVersionsRequestIncludesUnreleasedApis
    - kafka.server.ApiVersionsRequestTest#testApiVersionsRequestThroughControllerListener
    - org.apache.kafka.clients.MetadataVersionIntegrationTest#testDefaultIsLatestVersion
    - org.apache.kafka.server.BootstrapControllersIntegrationTest#testDescribeFeatures
    - org.apache.kafka.server.BootstrapControllersIntegrationTest#testDescribeFeaturesByControllers

- cause: not-applicable
  reason: "The test needs its own Java assignor in the broker."
  tests:
    - org.apache.kafka.clients.consumer.ConsumerIntegrationTest#testRackAwareAssignment

- cause: not-applicable
  reason: "The test reads an object or a metric in the broker's JVM."
  tests:
    - kafka.server.DynamicConfigChangeTest#testDynamicGroupCoordinatorConfigChange
    - kafka.server.DynamicConfigChangeTest#testDynamicShareCoordinatorConfigChange
    - kafka.server.ProduceRequestTest#testCorruptLz4ProduceRequest
    - org.apache.kafka.clients.producer.SocketServerMemoryPoolTest#testProduceRequestWithCorruptBody
    - org.apache.kafka.clients.producer.SocketServerMemoryPoolTest#testProduceRequestWithUnsupportedVersion
    - org.apache.kafka.server.KRaftClusterTest#testControllerFailover
    - org.apache.kafka.server.KRaftClusterTest#testTimedOutHeartbeats
    - org.apache.kafka.tools.ConfigCommandIntegrationTest#testUpdateBrokerConfigNotAffectedByInvalidConfig

- cause: wording
  reason: "The test compares the text of an error message."
  tests:
    - kafka.admin.AddPartitionsTest#testMissingPartitionsInCreatePartitions
    - kafka.admin.AddPartitionsTest#testMissingPartitionsInCreateTopics
    - kafka.api.PlaintextAdminIntegrationTest#testCreatePartitions
    - kafka.api.PlaintextAdminIntegrationTest#testElectPreferredLeaders
    - kafka.api.PlaintextAdminIntegrationTest#testInvalidAlterPartitionReassignments
    - kafka.api.PlaintextAdminIntegrationTest#testInvalidIncrementalAlterConfigs
    - kafka.api.PlaintextAdminIntegrationTest#testNullConfigs
    - kafka.api.PlaintextAdminIntegrationTest#testValidIncrementalAlterConfigs
    - kafka.server.ConsumerGroupHeartbeatRequestTest#testEmptyConsumerGroupId
    - kafka.server.ConsumerProtocolMigrationTest#testOnlineMigrationWithNonEmptyUserDataInAssignment
    - kafka.server.CreateTopicsRequestTest#testCreateClusterMetadataTopic
    - kafka.server.StreamsGroupDescribeRequestTest#testStreamsGroupDescribeWhenFeatureFlagNotEnabled
    - kafka.server.StreamsGroupHeartbeatRequestTest#testMemberJoiningAndExpiring
    - org.apache.kafka.server.BootstrapControllersIntegrationTest#testPutBrokersInBootstrapControllersConfig
    - org.apache.kafka.server.BootstrapControllersIntegrationTest#testUpdateFeatures
    - org.apache.kafka.server.BootstrapControllersIntegrationTest#testUpdateFeaturesByControllers
    - org.apache.kafka.server.KRaftClusterTest#testIncrementalAlterConfigs
    - org.apache.kafka.server.KRaftClusterTest#testOverlyLargeCreateTopics
    - org.apache.kafka.server.quota.ClientQuotasRequestTest#testAlterClientQuotasBadIp
    - org.apache.kafka.server.quota.ClientQuotasRequestTest#testAlterClientQuotasInvalidEntityCombination
    - org.apache.kafka.server.quota.ClientQuotasRequestTest#testDescribeClientQuotasInvalidFilterCombination
    - org.apache.kafka.streams.integration.KStreamRepartitionIntegrationTest#shouldThrowAnExceptionWhenNumberOfPartitionsOfRepartitionOperationDoNotMatchSourceTopicWhenJoining
    - org.apache.kafka.tools.ConfigCommandIntegrationTest#testExitWithNonZeroStatusOnUpdatingUnallowedConfig
    - org.apache.kafka.tools.FeatureCommandTest#testDowngradeWithReleaseVersion
    - org.apache.kafka.tools.reassign.ReassignPartitionsCommandTest#testDisallowReplicationFactorChange
