# Calls of Apache Kafka's tools, in order, and what each must print. `name` is `<test of suite.yaml>: <what it shows>`.
# {input} is a file with the step's input.

- name: "topics: none at first"
  tool: topics
  args: --list
  hides: [orders]

- name: "topics: create with a configuration"
  tool: topics
  args: --create --topic orders --partitions 3 --replication-factor 1 --config retention.ms=3600000
  shows: [Created topic orders.]

- name: "topics: create again is refused"
  tool: topics
  args: --create --topic orders
  exit: 1
  shows: [TopicExistsException]

- name: "topics: create again if it is not there"
  tool: topics
  args: --create --topic orders --if-not-exists

- name: "topics: create with the broker's defaults"
  tool: topics
  args: --create --topic defaults
  shows: [Created topic defaults.]

- name: "topics: an invalid configuration is refused"
  tool: topics
  args: --create --topic broken --config retention.ms=never
  exit: 1
  shows: [retention.ms]

- name: "topics: an invalid name is refused"
  tool: topics
  args: --create --topic not/allowed
  exit: 1

- name: "topics: more replicas than brokers are refused"
  tool: topics
  args: --create --topic broken --replication-factor 3
  exit: 1
  shows: [InvalidReplicationFactorException]

- name: "topics: list"
  tool: topics
  args: --list
  shows: [defaults orders]
  hides: [broken]

- name: "topics: describe"
  tool: topics
  args: --describe --topic orders
  shows:
    - "Topic: orders"
    - "PartitionCount: 3 ReplicationFactor: 1"
    - retention.ms=3600000
    - "Partition: 2 Leader: 1 Replicas: 1 Isr: 1"

- name: "topics: describe with the broker's number of partitions"
  tool: topics
  args: --describe --topic defaults
  shows: ["PartitionCount: 2"]

- name: "topics: describe an unknown one"
  tool: topics
  args: --describe --topic nowhere
  exit: 1
  shows: ["Topic 'nowhere' does not exist as expected"]

- name: "topics: add partitions"
  tool: topics
  args: --alter --topic defaults --partitions 5

- name: "topics: fewer partitions are refused"
  tool: topics
  args: --alter --topic defaults --partitions 4
  exit: 1

- name: "topics: the added partitions are there"
  tool: topics
  args: --describe --topic defaults
  shows: ["PartitionCount: 5", "Partition: 4 Leader: 1"]

- name: "topics: nothing is unavailable"
  tool: topics
  args: --describe --unavailable-partitions
  hides: ["Topic: orders"]

- name: "topics: nothing is under-replicated"
  tool: topics
  args: --describe --under-replicated-partitions
  hides: ["Topic: orders"]

- name: "topics: topics with configurations of their own"
  tool: topics
  args: --describe --topics-with-overrides
  # The others too, as in Apache Kafka: with eligible leader replicas all have the cluster's min.insync.replicas (KIP-966).
  shows: ["Topic: orders", "retention.ms=3600000"]

- name: "topics: delete"
  tool: topics
  args: --delete --topic defaults

- name: "topics: delete an unknown one"
  tool: topics
  args: --delete --topic defaults
  exit: 1

- name: "topics: the deleted one is gone"
  tool: topics
  args: --list
  hides: [defaults]

- name: "console: produce with keys and headers"
  tool: console-producer
  args: >-
    --topic orders --reader-property parse.key=true --reader-property key.separator==
    --reader-property parse.headers=true --reader-property headers.delimiter=| --reader-property headers.separator=,
    --reader-property headers.key.separator=:
  input: |
    source:web,lang:en|anna=one
    source:app|ben=two
    source:app|anna=three

- name: "console: consume with keys, headers, partitions and offsets"
  tool: console-consumer
  args: >-
    --topic orders --from-beginning --max-messages 3 --timeout-ms 60000
    --formatter-property print.key=true --formatter-property print.headers=true
    --formatter-property print.partition=true --formatter-property print.offset=true
    --formatter-property print.timestamp=true
  shows: ["source:web,lang:en", "anna one", "ben two", "anna three", "Offset:1", "CreateTime:", Processed a total of 3 messages]

- name: "console: produce with gzip"
  tool: console-producer
  args: --topic codecs --compression-codec gzip
  input: |
    gzip

- name: "console: produce with snappy"
  tool: console-producer
  args: --topic codecs --compression-codec snappy
  input: |
    snappy

- name: "console: produce with lz4"
  tool: console-producer
  args: --topic codecs --compression-codec lz4
  input: |
    lz4

- name: "console: produce with zstd"
  tool: console-producer
  args: --topic codecs --compression-codec zstd
  input: |
    zstd

- name: "console: produce without an answer"
  tool: console-producer
  args: --topic codecs --request-required-acks 0 --command-property enable.idempotence=false
  input: |
    unanswered

- name: "console: produce one by one"
  tool: console-producer
  args: --topic codecs --sync --request-required-acks 1 --command-property enable.idempotence=false
  input: |
    first
    second

- name: "console: the topic that producing created holds all of it"
  tool: console-consumer
  args: --topic codecs --from-beginning --max-messages 7 --timeout-ms 60000
  shows: [gzip, snappy, lz4, zstd, unanswered, first, second, Processed a total of 7 messages]

- name: "console: consume read committed"
  tool: console-consumer
  args: --topic codecs --from-beginning --max-messages 7 --timeout-ms 60000 --isolation-level read_committed
  shows: [Processed a total of 7 messages]

- name: "console: consume by a pattern"
  tool: console-consumer
  args: --include ord.* --from-beginning --max-messages 3 --timeout-ms 60000
  shows: [one, two, three, Processed a total of 3 messages]

- name: "console: nothing more arrives"
  tool: console-consumer
  args: --topic orders --from-beginning --timeout-ms 15000
  shows: [Processed a total of 3 messages]

- name: "console: a topic of one partition"
  tool: topics
  args: --create --topic single --partitions 1

- name: "console: produce without keys"
  tool: console-producer
  args: --topic single
  input: |
    zero
    one
    two
    three

- name: "console: consume a partition in order"
  tool: console-consumer
  args: --topic single --partition 0 --offset earliest --max-messages 4 --timeout-ms 60000
  shows: [zero one two three Processed a total of 4 messages]

- name: "console: consume from an offset of a partition"
  tool: console-consumer
  args: --topic single --partition 0 --offset 2 --max-messages 2 --timeout-ms 60000
  shows: [two three Processed a total of 2 messages]

- name: "groups: consume and commit"
  tool: console-consumer
  args: --topic orders --group billing --from-beginning --max-messages 3 --timeout-ms 60000
  shows: [Processed a total of 3 messages]

- name: "groups: continue behind the commit"
  tool: console-consumer
  args: --topic orders --group billing --from-beginning --timeout-ms 3000
  shows: [Processed a total of 0 messages]

- name: "groups: list"
  tool: consumer-groups
  args: --list
  shows: [billing]

- name: "groups: list by state"
  tool: consumer-groups
  args: --list --state
  shows: [billing Empty]

- name: "groups: list those that are stable"
  tool: consumer-groups
  args: --list --state Stable
  hides: [billing]

- name: "groups: list by type"
  tool: consumer-groups
  args: --list --type classic
  shows: [billing]

- name: "groups: describe"
  tool: consumer-groups
  args: --describe --group billing
  shows: ["Consumer group 'billing' has no active members.", billing orders]

- name: "groups: describe all"
  tool: consumer-groups
  args: --describe --all-groups
  shows: [billing orders]

- name: "groups: describe the members"
  tool: consumer-groups
  args: --describe --group billing --members
  shows: ["Consumer group 'billing' has no active members."]

- name: "groups: describe the state"
  tool: consumer-groups
  args: --describe --group billing --state
  shows: [Empty 0]

- name: "groups: describe an unknown one"
  tool: consumer-groups
  args: --describe --group nobody
  shows: [nobody]

- name: "groups: reset in a dry run"
  tool: consumer-groups
  args: --reset-offsets --group billing --topic orders --to-earliest --dry-run
  shows: [billing orders 0 0]

- name: "groups: a dry run changes nothing"
  tool: console-consumer
  args: --topic orders --group billing --from-beginning --timeout-ms 3000
  shows: [Processed a total of 0 messages]

- name: "groups: reset to the start"
  tool: consumer-groups
  args: --reset-offsets --group billing --topic orders --to-earliest --execute
  shows: [billing orders 0 0]

- name: "groups: consume again"
  tool: console-consumer
  args: --topic orders --group billing --max-messages 3 --timeout-ms 60000
  shows: [Processed a total of 3 messages]

- name: "groups: reset to the end"
  tool: consumer-groups
  args: --reset-offsets --group billing --all-topics --to-latest --execute
  shows: [billing orders]

- name: "groups: reset by a shift"
  tool: consumer-groups
  args: --reset-offsets --group billing --topic orders --shift-by -1 --execute
  shows: [billing orders]

- name: "groups: reset to an offset"
  tool: consumer-groups
  args: --reset-offsets --group billing --topic orders:0 --to-offset 0 --execute
  shows: [billing orders 0 0]

- name: "groups: reset to a time"
  tool: consumer-groups
  args: --reset-offsets --group billing --topic orders --to-datetime 2020-01-01T00:00:00.000 --execute
  shows: [billing orders 2 0]

- name: "groups: reset by a duration"
  tool: consumer-groups
  args: --reset-offsets --group billing --topic orders --by-duration PT1H --execute
  shows: [billing orders 1 0]

- name: "groups: export"
  tool: consumer-groups
  args: --reset-offsets --group billing --topic orders --to-current --export
  shows: ["orders,1,0"]

- name: "groups: delete an offset"
  tool: consumer-groups
  args: --delete-offsets --group billing --topic orders:0
  shows: [Request succeeded for deleting offsets]

- name: "groups: the deleted offset is gone"
  tool: consumer-groups
  args: --describe --group billing
  shows: [billing orders 1 0, billing orders 2 0]
  hides: [billing orders 0]

- name: "groups: delete"
  tool: consumer-groups
  args: --delete --group billing
  shows: ["Deletion of requested consumer groups ('billing') was successful."]

- name: "groups: the deleted one is gone"
  tool: consumer-groups
  args: --list
  hides: [billing]

- name: "groups: delete an unknown one"
  tool: consumer-groups
  args: --delete --group nobody
  shows: [GroupIdNotFoundException]

- name: "groups: set a session timeout"
  tool: configs
  args: --alter --group ledger --add-config consumer.session.timeout.ms=600000
  shows: [Completed updating config for group ledger.]

- name: "groups: a static member of the consumer protocol consumes"
  tool: console-consumer
  args: --topic orders --max-messages 3 --timeout-ms 60000 --command-property group.protocol=consumer --group ledger --from-beginning --command-property group.instance.id=clerk --command-property group.remote.assignor=range
  shows: [Processed a total of 3 messages]

- name: "groups: list those of the consumer protocol"
  tool: consumer-groups
  args: --list --type consumer
  shows: [ledger Consumer]

- name: "groups: describe a consumer group's lag"
  tool: consumer-groups
  args: --describe --group ledger
  shows: [ledger orders 0, ledger orders 2, console-consumer]

- name: "groups: describe a consumer group's members"
  tool: consumer-groups
  args: --describe --group ledger --members --verbose
  shows: [clerk, "orders:0,1,2"]

- name: "groups: describe a consumer group's state"
  tool: consumer-groups
  args: --describe --group ledger --state --verbose
  shows: [range Reconciling 2 2 1]

- name: "groups: a consumer group with a member is not deleted"
  tool: consumer-groups
  args: --delete --group ledger
  shows: [GroupNotEmptyException]

- name: "groups: its subscribed offsets are not deleted"
  tool: consumer-groups
  args: --delete-offsets --group ledger --topic orders:0
  shows: [actively subscribed]

- name: "groups: a dynamic member of the consumer protocol consumes"
  tool: console-consumer
  args: --topic orders --max-messages 3 --timeout-ms 60000 --command-property group.protocol=consumer --group audit --from-beginning
  shows: [Processed a total of 3 messages]

- name: "groups: reset a consumer group's offsets"
  tool: consumer-groups
  args: --reset-offsets --group audit --topic orders --to-earliest --execute
  shows: [audit orders 0 0]

- name: "groups: the classic protocol continues from them"
  tool: console-consumer
  args: --topic orders --group audit --max-messages 3 --timeout-ms 60000
  shows: [Processed a total of 3 messages]

- name: "groups: the group has become a classic group"
  tool: consumer-groups
  args: --list --type
  shows: [audit Classic, ledger Consumer]

- name: "configs: alter a topic's"
  tool: configs
  args: --alter --entity-type topics --entity-name orders --add-config cleanup.policy=compact,max.message.bytes=2000000
  shows: [Completed updating config for topic orders.]

- name: "configs: describe a topic's"
  tool: configs
  args: --describe --entity-type topics --entity-name orders
  shows: [cleanup.policy=compact, max.message.bytes=2000000, retention.ms=3600000, DYNAMIC_TOPIC_CONFIG]

- name: "configs: describe all of a topic's"
  tool: configs
  args: --describe --all --entity-type topics --entity-name orders
  shows: [segment.bytes=1073741824, min.insync.replicas=1, "DEFAULT_CONFIG:log.segment.bytes=1073741824"]

- name: "configs: take back a topic's"
  tool: configs
  args: --alter --entity-type topics --entity-name orders --delete-config cleanup.policy
  shows: [Completed updating config for topic orders.]

- name: "configs: what was taken back is the default again"
  tool: configs
  args: --describe --entity-type topics --entity-name orders
  hides: [cleanup.policy]

- name: "configs: an invalid value is refused"
  tool: configs
  args: --alter --entity-type topics --entity-name orders --add-config retention.ms=never
  exit: 1
  shows: [retention.ms]

- name: "configs: an unknown key is refused"
  tool: configs
  args: --alter --entity-type topics --entity-name orders --add-config no.such.key=1
  exit: 1

- name: "configs: an unknown topic is refused"
  tool: configs
  args: --alter --entity-type topics --entity-name nowhere --add-config retention.ms=1
  exit: 1

- name: "configs: describe a broker's"
  tool: configs
  args: --describe --all --entity-type brokers --entity-name 1
  shows: [node.id=1, STATIC_BROKER_CONFIG, log.retention.hours=168]

- name: "configs: alter a broker's"
  tool: configs
  args: --alter --entity-type brokers --entity-name 1 --add-config log.retention.ms=7200000
  shows: [Completed updating config for broker 1.]

- name: "configs: describe what was altered"
  tool: configs
  args: --describe --entity-type brokers --entity-name 1
  shows: [log.retention.ms=7200000, DYNAMIC_BROKER_CONFIG]

- name: "configs: alter all brokers' default"
  tool: configs
  args: --alter --entity-type brokers --entity-default --add-config log.flush.interval.messages=5000000
  shows: [Completed updating default config for brokers in the cluster.]

- name: "configs: describe all brokers' default"
  tool: configs
  args: --describe --entity-type brokers --entity-default
  shows: [log.flush.interval.messages=5000000]

- name: "configs: a read-only key is refused"
  tool: configs
  args: --alter --entity-type brokers --entity-name 1 --add-config node.id=7
  exit: 1

- name: "get-offsets: the ends"
  tool: get-offsets
  args: --topic codecs
  shows: ["codecs:"]

- name: "get-offsets: the starts"
  tool: get-offsets
  args: --topic orders --time -2
  shows: ["orders:0:0", "orders:1:0", "orders:2:0"]

- name: "get-offsets: the greatest timestamp"
  tool: get-offsets
  args: --topic orders --time -3
  shows: ["orders:"]

- name: "get-offsets: a time"
  tool: get-offsets
  args: --topic orders --time 1000
  shows: ["orders:"]

- name: "get-offsets: some partitions of a pattern"
  tool: get-offsets
  args: --topic-partitions ord.*:0-2 --time earliest
  shows: ["orders:0:0", "orders:1:0"]
  hides: ["orders:2"]

- name: "get-offsets: all topics"
  tool: get-offsets
  args: --exclude-internal-topics
  shows: ["codecs:0:", "orders:2:", "single:"]
  hides: [__consumer_offsets]

- name: "get-offsets: an unknown topic"
  tool: get-offsets
  args: --topic nowhere
  exit: 1

- name: "producer-perf: acknowledged by all, idempotent"
  tool: producer-perf
  args: --topic load --num-records 20000 --record-size 500 --throughput -1
  shows: [20000 records sent]

- name: "producer-perf: zstd"
  tool: producer-perf
  args: >-
    --topic load --num-records 20000 --record-size 500 --throughput -1
    --command-property compression.type=zstd acks=1 enable.idempotence=false
  shows: [20000 records sent]

- name: "producer-perf: all of it is there"
  tool: console-consumer
  args: --topic load --from-beginning --max-messages 40000 --timeout-ms 60000 --formatter-property print.value=false
  shows: [Processed a total of 40000 messages]

- name: "client-compatibility: what a current client needs"
  tool: client-compatibility
  args: >-
    --topic compatible --offsets-for-times-supported true --cluster-id-supported true
    --expect-record-too-large-exception false --num-cluster-nodes 1 --create-topics-supported true
    --describe-acls-supported true --describe-configs-supported true --idempotent-producer-supported true
  shows: [SUCCESS.]

- name: "leader-election: nothing is to be done"
  tool: leader-election
  args: --election-type preferred --all-topic-partitions
  hides: [Error]

- name: "leader-election: of one partition that needs none"
  tool: leader-election
  args: --election-type preferred --topic orders --partition 0
  shows: ["Valid replica already elected for partitions orders-0"]

- name: "leader-election: of an unknown partition"
  tool: leader-election
  args: --election-type unclean --topic orders --partition 77
  exit: 1
  shows: [UnknownTopicOrPartitionException]

- name: "reassign-partitions: nothing is under way"
  tool: reassign-partitions
  args: --list
  shows: [No partition reassignments found.]

- name: "reassign-partitions: to where it is"
  tool: reassign-partitions
  args: --execute --reassignment-json-file {input}
  input: |
    {"version": 1, "partitions": [{"topic": "orders", "partition": 0, "replicas": [1], "log_dirs": ["any"]}]}
  shows: [Successfully started partition reassignment for orders-0]

- name: "reassign-partitions: it is done"
  tool: reassign-partitions
  args: --verify --reassignment-json-file {input}
  input: |
    {"version": 1, "partitions": [{"topic": "orders", "partition": 0, "replicas": [1], "log_dirs": ["any"]}]}
  shows: [Reassignment of partition orders-0 is completed.]

- name: "reassign-partitions: to a broker that is not there"
  tool: reassign-partitions
  args: --execute --reassignment-json-file {input}
  input: |
    {"version": 1, "partitions": [{"topic": "orders", "partition": 0, "replicas": [7], "log_dirs": ["any"]}]}
  exit: 1
  shows: ["Unknown broker id 7"]

- name: "reassign-partitions: a plan"
  tool: reassign-partitions
  args: --generate --broker-list 1 --topics-to-move-json-file {input}
  input: |
    {"version": 1, "topics": [{"topic": "orders"}]}
  shows: ["Proposed partition reassignment configuration", '"topic":"orders","partition":2,"replicas":[1]']

- name: "log-dirs: what lies where"
  tool: log-dirs
  args: --describe --topic-list orders
  shows: ["Received log directory information from brokers 1", '"partition":"orders-0"', '"isFuture":false']

- name: "features: the levels"
  tool: features
  args: describe
  shows: ["Feature: kraft.version", "Feature: metadata.version", "FinalizedVersionLevel: 4.4-IV2"]

- name: "metadata-quorum: its state"
  tool: metadata-quorum
  args: describe --status
  shows: ["LeaderId: 1", "MaxFollowerLag: 0"]

- name: "metadata-quorum: its replicas"
  tool: metadata-quorum
  args: describe --replication
  shows: [Leader]
