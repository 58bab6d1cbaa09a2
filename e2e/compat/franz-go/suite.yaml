version: franz-go 1.22.2
about: >-
  The tests of its client package `kgo` that talk to a broker and need no transactions, no KIP-848 groups, no share
  groups and no SASL.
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
