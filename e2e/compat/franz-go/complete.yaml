about: >-
  All tests of its client package `kgo` that use a broker, with their subtests for both group protocols. The larger ones
  move 10,000 records. A few run again with SCRAM-SHA-512 or TLS.
# The timeouts are generous, because several tests run at once.
settings: |
  broker.session.timeout.ms=30000
  broker.heartbeat.interval.ms=2000
  controller.quorum.fetch.timeout.ms=20000
  controller.quorum.election.timeout.ms=5000
clusters:
  - concurrency: 4
    runs:
      - name: kgo
        options:
          env: {KGO_TEST_SCRAM: "alice:alice-secret", KGO_TEST_SCRAM_SEEDS: "{sasl_bootstrap}"}
        tests:
          - TestTxnEtl
          - TestGroupETL
          # Unstable through a race of its own. It polls until it has seen two topics, and then expects both of its own.
          # But it also consumes __consumer_offsets, whose records can arrive first.
          - Test848RegexBrokerResolves
          - TestAddRemovePartitions
          - TestClient_Produce
          - TestClient_ProduceLargeMessages
          - TestConsumeMaxDecompressBatchBytes
          - TestConsumeRegex
          - TestConsumeRegexShareSkipsInternal
          - TestConsumeTopicRetrieval
          - TestConsumeTopicRetrieval_Many
          - TestDirectPartitionPurge
          - TestGroupSimple
          - TestHookPollStart
          - TestIssue1034
          - TestIssue325
          - TestIssue337
          - TestIssue434
          - TestIssue523
          - TestIssue648
          - TestIssue769
          - TestIssue810
          - TestIssue831
          - TestIssue865
          - TestIssueFetchLargerThanBrokerMaxReadBytes
          - TestIssueProduceBrokerTooOldFailsRecords
          - TestIssueProduceSyncManualPartitionNegativeDoesNotPanic
          - TestPauseIssue489
          - TestPauseIssueOct2023
          - TestPing
          - TestPooling
          - TestSCRAMAuth
          - TestSCRAMAuthBadCredentials
          - TestShareGroup
          - TestShareGroupAckOnClose
          - TestShareGroupETL
          - TestShareGroupOffsetsAdmin
          - TestUnknownGroupOffsetFetchPinned
      - name: scram-512
        options:
          env: {KGO_TEST_SCRAM: "alice:alice-secret:512", KGO_TEST_SCRAM_SEEDS: "{sasl_bootstrap}"}
        tests: [TestSCRAMAuth]
      - name: tls
        options:
          env: {KGO_SEEDS: "{tls_bootstrap}", KGO_TEST_TLS: "ca:{secrets}/ca.pem"}
        tests: [TestPing, TestIssue865, TestClient_ProduceLargeMessages]
exclusions:
  - test: TestIssueProduceBrokerTooOldFailsRecords
    reason: it skips itself if ApiVersions lists Produce from version 0, as Apache Kafka 4.3.1 also does
