version: franz-go 1.22.6
about: A quick selection of the tests of its client package `kgo` that use a broker, with both group protocols.
tests:
  - TestAddRemovePartitions
  - TestClient_Produce
  - TestClient_ProduceLargeMessages
  - TestConsumeRegex
  - TestDirectPartitionPurge
  - TestGroupETL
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
  - TestIssueProduceSyncManualPartitionNegativeDoesNotPanic
  - TestPauseIssue489
  - TestPauseIssueOct2023
  - TestPing
  - TestPooling
  - TestTxnEtl
