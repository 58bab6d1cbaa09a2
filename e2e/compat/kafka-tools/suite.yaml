version: Apache Kafka 4.4.0
about: >-
  Its command line tools, run as in `steps.yaml`: ClientCompatibilityTest, ConsoleProducer, ConsoleConsumer,
  TopicCommand, ConsumerGroupCommand, ConfigCommand, GetOffsetShell, ProducerPerformance, LeaderElectionCommand,
  ReassignPartitionsCommand, LogDirsCommand, FeatureCommand, MetadataQuorumCommand.
tests:
  - client-compatibility
  - topics
  - console
  - groups
  - configs
  - get-offsets
  - producer-perf
  - leader-election
  - reassign-partitions
  - log-dirs
  - features
  - metadata-quorum
