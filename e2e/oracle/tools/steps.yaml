# Calls of Apache Kafka's tools, in order; both clusters have to print the same.

- name: "topics: create with an assignment"
  tool: topics
  args: --create --topic orders --replica-assignment 1:2:3,2:3:1,3:1:2 --config min.insync.replicas=2

- name: "topics: create with two replicas"
  tool: topics
  args: --create --topic pairs --replica-assignment 1:2,2:3,3:1

- name: "topics: a replica twice in an assignment"
  tool: topics
  args: --create --topic broken --replica-assignment 1:1
  is_error: true

- name: "topics: an assignment to a broker that is not there"
  tool: topics
  args: --create --topic broken --replica-assignment 1:7
  is_error: true

- name: "topics: more replicas than brokers"
  tool: topics
  args: --create --topic broken --partitions 1 --replication-factor 4
  is_error: true

- name: "topics: describe"
  tool: topics
  args: --describe --topic orders

- name: "topics: more partitions, with an assignment"
  tool: topics
  args: --alter --topic pairs --partitions 4 --replica-assignment 1:2,2:3,3:1,1:3

- name: "cluster: its id"
  tool: cluster
  args: cluster-id

- name: "cluster: its endpoints"
  tool: cluster
  args: list-endpoints

- name: "features: the levels"
  tool: features
  args: describe
  ignores_numbers: true
  because: we support fewer levels, which docs/differences.md lists

- name: "features: a level that nobody has"
  tool: features
  args: upgrade --feature metadata.version=99
  is_error: true

- name: "features: a level that is lower"
  tool: features
  args: downgrade --metadata 3.9 --dry-run
  is_error: true

- name: "features: a level is given up"
  tool: features
  args: downgrade --feature eligible.leader.replicas.version=0

- name: "features: and finalized again"
  tool: features
  args: upgrade --feature eligible.leader.replicas.version=1

- name: "metadata-quorum: its state"
  tool: metadata-quorum
  args: describe --status
  ignores_numbers: true
  because: who leads and how far the log is differs

- name: "metadata-quorum: its replicas"
  tool: metadata-quorum
  args: describe --replication
  ignores_numbers: true
  ignores_order: true
  because: who leads and how far the log is differs

- name: "console-producer: records"
  tool: console-producer
  args: --topic orders --request-required-acks all --sync --timeout 0 --reader-property parse.key=true --reader-property key.separator=,
  # Without keys, the partitions would be random.
  input: |
    a,one
    b,two
    c,three

- name: "log-dirs: what lies where"
  tool: log-dirs
  args: --describe --broker-list 1,2,3 --topic-list orders,pairs
  ignores_order: true
  because: the tool prints brokers in the order of their answers

- name: "reassign-partitions: a plan"
  tool: reassign-partitions
  args: --generate --broker-list 1,2,3 --topics-to-move-json-file {input}
  input: |
    {"version": 1, "topics": [{"topic": "pairs"}]}
  ignores_numbers: true
  because: the tool draws where to begin

- name: "reassign-partitions: execute with a throttle"
  tool: reassign-partitions
  args: --execute --throttle 10000000 --reassignment-json-file {input}
  input: |
    {"version": 1, "partitions": [{"topic": "pairs", "partition": 0, "replicas": [3, 2]}, {"topic": "pairs", "partition": 1, "replicas": [1, 2, 3]}]}

- name: "reassign-partitions: it settles"
  tool: settle
  args: ""

- name: "configs: the throttle of a topic"
  tool: configs
  args: --describe --entity-type topics --entity-name pairs

- name: "configs: the throttles of brokers"
  tool: configs
  args: --describe --entity-type brokers --entity-name 2

- name: "reassign-partitions: verify"
  tool: reassign-partitions
  args: --verify --reassignment-json-file {input}
  input: |
    {"version": 1, "partitions": [{"topic": "pairs", "partition": 0, "replicas": [3, 2]}, {"topic": "pairs", "partition": 1, "replicas": [1, 2, 3]}]}

- name: "configs: no throttle is left"
  tool: configs
  args: --describe --entity-type brokers --entity-name 2

- name: "reassign-partitions: nothing to cancel"
  tool: reassign-partitions
  args: --cancel --reassignment-json-file {input}
  input: |
    {"version": 1, "partitions": [{"topic": "pairs", "partition": 0, "replicas": [3, 2]}]}

- name: "reassign-partitions: to nobody"
  tool: reassign-partitions
  args: --execute --reassignment-json-file {input}
  is_error: true
  input: |
    {"version": 1, "partitions": [{"topic": "pairs", "partition": 0, "replicas": []}]}

- name: "reassign-partitions: of a partition that is not there"
  tool: reassign-partitions
  args: --execute --reassignment-json-file {input}
  is_error: true
  input: |
    {"version": 1, "partitions": [{"topic": "pairs", "partition": 9, "replicas": [1, 2]}]}

- name: "topics: describe what was moved"
  tool: topics
  args: --describe --topic pairs

- name: "leader-election: the preferred leaders"
  tool: leader-election
  args: --election-type preferred --all-topic-partitions

- name: "topics: describe with the preferred leaders"
  tool: topics
  args: --describe --topic orders

- name: "a node stops"
  tool: stop
  args: "3"

- name: "topics: what is under-replicated"
  tool: topics
  args: --describe --under-replicated-partitions --exclude-internal

- name: "topics: what is at its minimum"
  tool: topics
  args: --describe --at-min-isr-partitions --exclude-internal

- name: "topics: what has too few replicas"
  tool: topics
  args: --describe --under-min-isr-partitions --exclude-internal

- name: "topics: what is unavailable"
  tool: topics
  args: --describe --unavailable-partitions --exclude-internal

- name: "leader-election: of a preferred leader that is gone"
  tool: leader-election
  args: --election-type preferred --topic orders --partition 2
  is_error: true

- name: "leader-election: unclean, where there is a leader"
  tool: leader-election
  args: --election-type unclean --topic orders --partition 0
  is_error: true

- name: "reassign-partitions: to a node that has stopped"
  tool: reassign-partitions
  args: --execute --reassignment-json-file {input}
  input: |
    {"version": 1, "partitions": [{"topic": "pairs", "partition": 3, "replicas": [1, 3]}]}

- name: "topics: create one that is to move"
  tool: topics
  args: --create --topic held --replica-assignment 1:2

- name: "reassign-partitions: to a node that cannot take it"
  tool: reassign-partitions
  args: --execute --reassignment-json-file {input}
  input: |
    {"version": 1, "partitions": [{"topic": "held", "partition": 0, "replicas": [1, 3]}]}

- name: "reassign-partitions: list what is under way"
  tool: reassign-partitions
  args: --list

- name: "reassign-partitions: cancel"
  tool: reassign-partitions
  args: --cancel --preserve-throttles --reassignment-json-file {input}
  input: |
    {"version": 1, "partitions": [{"topic": "held", "partition": 0, "replicas": [1, 3]}]}

- name: "topics: describe what was not moved"
  tool: topics
  args: --describe --topic held

- name: "cluster: unregister a node that has stopped"
  tool: cluster
  args: unregister --id 3

- name: "cluster: unregister a node that nobody knows"
  tool: cluster
  args: unregister --id 77
  is_error: true

- name: "the node comes back"
  tool: start
  args: "3"

- name: "leader-election: the preferred leaders again"
  tool: leader-election
  args: --election-type preferred --all-topic-partitions

- name: "topics: create one of which the second replica will lag"
  tool: topics
  args: --create --topic torn --replica-assignment 2:3 --config min.insync.replicas=1

- name: "console-producer: a record that both replicas have"
  tool: console-producer
  args: --topic torn --request-required-acks all --sync --timeout 0
  input: |
    one

- name: "the second replica stops"
  tool: stop
  args: "3"

- name: "console-producer: a record that only the first replica has"
  tool: console-producer
  args: --topic torn --request-required-acks all --sync --timeout 0
  input: |
    two

- name: "the first replica dies before the second comes back"
  tool: swap
  args: "2 3"

- name: "topics: what lost its last replica in sync"
  tool: topics
  args: --describe --topic torn

- name: "leader-election: preferred, where no replica in sync is left"
  tool: leader-election
  args: --election-type preferred --topic torn --partition 0
  is_error: true

- name: "leader-election: unclean, where no replica in sync is left"
  tool: leader-election
  args: --election-type unclean --topic torn --partition 0

- name: "topics: describe with the unclean leader"
  tool: topics
  args: --describe --topic torn

- name: "get-offsets: what the unclean leader has"
  tool: get-offsets
  args: --topic torn

- name: "the first replica comes back"
  tool: start
  args: "2"

- name: "get-offsets: the unclean leader's word counts"
  tool: get-offsets
  args: --topic torn

- name: "topics: describe after the unclean election"
  tool: topics
  args: --describe --topic torn

- name: "topics: describe in the end"
  tool: topics
  args: --describe --topic orders

- name: "topics: delete"
  tool: topics
  args: --delete --topic orders
