# Invocations of `ottla`, in order, and their expected output. `name` is `<subject>: <what it checks>`. `{data}` in `args`
# is the broker's log directory.

- name: "topics: create"
  tool: topics create
  args: orders --partitions 3 --config retention.ms=3600000
  shows: [orders]

- name: "topics: create again is an error"
  tool: topics create
  args: orders
  exit: 1

- name: "topics: create again with --if-not-exists"
  tool: topics create
  args: orders --if-not-exists

- name: "topics: an invalid configuration is an error"
  tool: topics create
  args: broken --config retention.ms=never
  exit: 1
  shows: [retention.ms]

- name: "topics: only validate"
  tool: topics create
  args: imagined --validate-only

- name: "topics: list"
  tool: topics list
  args: -o name
  shows: [orders]
  hides: [imagined, broken]

- name: "topics: list as JSON"
  tool: topics list
  args: -o json
  stdout: {json: {/0/kind: TopicList, /0/items/0/name: orders, /0/items/0/partitions: 3}}

- name: "topics: describe"
  tool: topics describe
  args: orders
  shows: [orders]
  stdout: {lines: 5}

- name: "topics: export as resources"
  tool: topics export
  args: --cluster demo
  shows: ["kind: KafkaTopic", 'name: "orders"', 'cluster: "demo"', "partitions: 3", "adopt: true"]
  hides: [imagined, __consumer_offsets]

- name: "topics: export an unknown one"
  tool: topics export
  args: nowhere --cluster demo
  exit: 1

- name: "topics: nothing is unhealthy"
  tool: topics describe
  args: --unhealthy

- name: "topics: describe an unknown one"
  tool: topics describe
  args: nowhere
  exit: 1

- name: "topics: add partitions and a configuration"
  tool: topics alter
  args: orders --partitions 4 --config max.message.bytes=2000000

- name: "produce: lines with keys"
  tool: produce
  args: "orders --key-separator :"
  input: |
    anna:one
    ben:two
    anna:three

- name: "produce: compressed, with a header"
  tool: produce
  args: orders --compression zstd --header source=web --partition 0
  input: |
    four

- name: "produce: gzip"
  tool: produce
  args: orders --compression gzip --partition 0
  input: |
    five

- name: "produce: snappy"
  tool: produce
  args: orders --compression snappy --partition 0
  input: |
    six

- name: "produce: lz4"
  tool: produce
  args: orders --compression lz4 --partition 0
  input: |
    seven

- name: "consume: from the beginning to the end"
  tool: consume
  args: orders --from-beginning --exit-at-end --keys
  shows: [anna, one, ben, two, three, four, five, six, seven]
  stdout: {lines: 7}

- name: "consume: as JSON with headers"
  tool: consume
  args: orders --from-beginning --exit-at-end --partition 0 --headers -o json
  shows: [six, seven]
  stdout: {json: {/0/value: four, /0/headers: [{key: source, value: web}], /1/value: five}}

- name: "consume: --max-messages"
  tool: consume
  args: orders --from-beginning --max-messages 2
  stdout: {lines: 2}

- name: "consume: from an offset of one partition"
  tool: consume
  args: orders --partition 0 --offset 2 --exit-at-end
  shows: [six, seven]
  stdout: {lines: 2}

- name: "consume: the last record of a partition"
  tool: consume
  args: orders --partition 0 --offset -1 --exit-at-end --offsets
  shows: [seven]
  stdout: {lines: 1}

- name: "consume: from a time"
  tool: consume
  args: orders --from-time -1h --exit-at-end
  stdout: {lines: 7}

- name: "consume: times out without records"
  tool: consume
  args: orders --timeout 500ms
  exit: 124

- name: "groups: consume and commit"
  tool: consume
  args: orders --group billing --from-beginning --max-messages 7 --timeout 60s
  stdout: {lines: 7}

- name: "groups: list"
  tool: groups list
  args: ""
  shows: [billing]

- name: "groups: one more record to lag behind"
  tool: produce
  args: orders --partition 0
  input: |
    eight

- name: "groups: describe with lag"
  tool: groups describe
  args: billing -o json
  stdout: {json: {/0/items/0/partition: 0, /0/items/0/lag: 1, /0/items/1/lag: 0, /0/items/0/state: Empty}}

- name: "groups: reset is a dry run"
  tool: groups reset-offsets
  args: billing --all-topics --to-earliest
  shows: [orders]

- name: "groups: a dry run changes nothing"
  tool: consume
  args: orders --group billing --max-messages 1 --timeout 60s
  shows: [eight]
  hides: [one]
  stdout: {lines: 1}

- name: "groups: reset"
  tool: groups reset-offsets
  args: billing --all-topics --to-earliest --execute

- name: "groups: consume again"
  tool: consume
  args: orders --group billing --max-messages 8 --timeout 60s
  shows: [one, two, three, four, five, six, seven, eight]
  stdout: {lines: 8}

- name: "groups: nothing to reset is an error"
  tool: groups reset-offsets
  args: nobody --all-topics --to-earliest --execute
  exit: 1
  shows: [group nobody has no committed offsets]

- name: "groups: delete"
  tool: groups delete
  args: billing

- name: "groups: the deleted one is gone"
  tool: groups list
  args: ""
  hides: [billing]

- name: "produce: JSON as consume writes it, to a topic with fewer partitions"
  tool: produce
  args: copy --input json
  input: |
    {"topic":"orders","partition":3,"offset":7,"timestamp":1795372200000,"key":"k","value":"v","headers":[]}

- name: "produce: JSON to the partition that it names"
  tool: produce
  args: orders --input json --keep-partitions -o jsonl
  input: |
    {"partition":3,"value":"v"}
  stdout: {json: {/0/partition: 3}}

- name: "produce: a line that cannot be written names its number and what was written"
  tool: produce
  args: copy --max-record-bytes 100
  input: |
    a
    b
    a line of more than a hundred bytes, which is more than this producer was told to take: it is refused before it is sent
    c
  exit: 1
  shows: ["line 3: the line is too long for a record of at most 100 bytes", "2 records written to copy"]
  hides: ["try:"]

- name: "produce: the lines before the invalid one were written"
  tool: consume
  args: copy --from-beginning --exit-at-end
  stdout: {lines: 3}

- name: "produce: LF, CRLF and CR end a line, and a blank line is a record"
  tool: produce
  args: endings --partition 0
  input: "a\rb\r\n\nc"
  shows: [4 records written]

- name: "produce: blank lines between keyed lines are skipped, and a byte order mark is reported"
  tool: produce
  args: "endings --partition 0 --key-separator :"
  input: "\uFEFFk:d\r\n\r\nl:e\r\n\r\n"
  shows: [byte order mark, "2 records written to endings, 2 blank lines skipped"]

- name: "produce: JSON with a byte order mark and blank lines"
  tool: produce
  args: endings --partition 0 --input json
  input: "\uFEFF{\"value\":\"f\"}\r\n\r\n"
  shows: [1 record written]

- name: "produce: the records have no line endings"
  tool: consume
  args: endings --from-beginning --exit-at-end -o jsonl
  stdout:
    lines: 7
    json: {/0/value: a, /1/value: b, /2/value: "", /3/value: c, /4/value: d, /5/key: l, /5/value: e, /6/value: f}

- name: "several at once: no topic is created when one cannot be"
  tool: topics create
  args: fine in/valid copy
  exit: 1
  shows: [in/valid, "topic copy: TOPIC_ALREADY_EXISTS", no topic was created]

- name: "several at once: no topic is deleted when one is missing"
  tool: topics delete
  args: copy fine
  exit: 1
  shows: ["topic fine: UNKNOWN_TOPIC_OR_PARTITION", no topic was deleted]

- name: "several at once: no config is set when the partitions cannot be"
  tool: topics alter
  args: orders --partitions 1 --config segment.ms=1234567
  exit: 1
  shows: [the topic was not altered]

- name: "several at once: a group to keep"
  tool: groups reset-offsets
  args: kept --topic copy --to-earliest --execute

- name: "several at once: no group is deleted when one is missing"
  tool: groups delete
  args: kept missing
  exit: 1
  shows: [group missing, no group was deleted]

- name: "several at once: the group is unchanged"
  tool: groups list
  args: ""
  shows: [kept]

- name: "several at once: the topics are unchanged"
  tool: topics describe
  args: orders copy
  hides: ["1234567"]

- name: "configs: set"
  tool: configs set
  args: topic orders retention.ms=86400000 segment.ms=3600000

- name: "configs: describe the overrides"
  tool: configs describe
  args: topic orders
  shows: [max.message.bytes 2000000, retention.ms 86400000 DYNAMIC_TOPIC_CONFIG, segment.ms 3600000]
  hides: [flush.ms]

- name: "configs: describe as JSON"
  tool: configs describe
  args: topic orders -o json
  stdout:
    json: {/0/items/1/name: retention.ms, /0/items/1/value: "86400000", /0/items/1/source: DYNAMIC_TOPIC_CONFIG}

- name: "configs: describe all"
  tool: configs describe
  args: topic orders --all
  shows: [flush.ms 9223372036854775807 DEFAULT_CONFIG]

- name: "configs: a bad value is an error and changes nothing"
  tool: configs set
  args: topic orders segment.ms=1 retention.ms=never
  exit: 1
  shows: [retention.ms]

- name: "configs: an unknown key is an error"
  tool: configs set
  args: topic orders retentoin.ms=1
  exit: 1
  shows: [retentoin.ms]

- name: "configs: only validate"
  tool: configs set
  args: topic orders segment.ms=7200000 --validate-only

- name: "configs: delete"
  tool: configs delete
  args: topic orders retention.ms

- name: "configs: the deleted config is gone and the others are unchanged"
  tool: configs describe
  args: topic orders
  shows: [segment.ms 3600000]
  hides: [retention.ms]

- name: "configs: set a default for all brokers"
  tool: configs set
  args: broker default message.max.bytes=2000000

- name: "configs: describe a broker"
  tool: configs describe
  args: broker 1 --all
  shows: [message.max.bytes 2000000 DYNAMIC_DEFAULT_BROKER_CONFIG]

- name: "configs: an unknown broker fails immediately"
  tool: configs describe
  args: broker 77
  exit: 1
  shows: ["there is no broker 77; the live brokers are 1; try: ottla nodes list"]

- name: "configs: delete the default for all brokers"
  tool: configs delete
  args: broker default message.max.bytes

- name: "configs: an unknown topic is an error"
  tool: configs describe
  args: topic nowhere
  exit: 1
  shows: [nowhere]

- name: "storage: info of a volume in use"
  tool: storage info
  args: --log-dir {data} -o json
  stdout: {json: {/0/items/0/nodeId: 1}}

- name: "storage: a formatted volume is not formatted again"
  tool: storage format
  args: --log-dir {data} --node-id 1 --standalone
  exit: 1
  shows: [already formatted]

- name: "dump-log: records of a topic"
  tool: dump-log
  args: "{data}/orders-0 --records -o jsonl"
  shows: [four, zstd, gzip, snappy, lz4]

- name: "dump-log: the cluster's metadata"
  tool: dump-log
  args: "{data}/__cluster_metadata-0/00000000000000000000.log --records"
  shows: [Topic, "\"name\":\"orders\""]

- name: "dump-log: a missing path is an error"
  tool: dump-log
  args: "{data}/nowhere-0"
  exit: 1

- name: "topics: delete"
  tool: topics delete
  args: orders

- name: "topics: the deleted one is gone"
  tool: topics list
  args: -o name
  hides: [orders]

- name: "usage: an unknown command"
  tool: nonsense
  args: ""
  exit: 2

- name: "transactions: list"
  tool: transactions list
  args: --state Ongoing --older-than 1m -o json
  shows: [TransactionList]

- name: "transactions: describe an unknown id"
  tool: transactions describe
  args: nobody
  exit: 1
  shows: [TRANSACTIONAL_ID_NOT_FOUND, ottla transactions list]

- name: "transactions: a topic with an idempotent producer"
  tool: produce
  args: idempotent --partition 0
  input: "one\n"

- name: "transactions: producers"
  tool: transactions producers
  args: idempotent:0 -o json
  shows: [ProducerList, '"lastSequence": 0', '"transactionStartOffset": null']

- name: "transactions: none is hanging"
  tool: transactions find-hanging
  args: -o json
  shows: [HangingTransactionList, no transaction is hanging]

- name: "transactions: abort where none is open"
  tool: transactions abort
  args: idempotent:0 --start-offset 0 --yes
  exit: 1
  shows: [no open transaction starts at offset 0]

- name: "positions: five records, with a tab typed as an escape"
  tool: produce
  args: places --partition 0 --key-separator \t
  input: "k\t0\nk\t1\nk\t2\nk\t3\nk\t4\n"

- name: "positions: a partition that does not exist"
  tool: produce
  args: places --partition 7
  input: "x\n"
  exit: 1
  shows: [topic places has no partition 7]

- name: "positions: a group near the start"
  tool: groups reset-offsets
  args: late --topic places --to-offset 1 --execute

- name: "positions: seconds since 1970 in the future do not rewind"
  tool: groups reset-offsets
  args: late --topic places --to-datetime 4102444800 -o json
  shows: ["is 2100-01-01T00:00:00.000Z", using the end offset 5]
  stdout: {json: {/0/items/0/newOffset: 5}}

- name: "positions: an offset beyond the end does not rewind"
  tool: consume
  args: places --offset 99 --exit-at-end
  shows: [offset 99 is beyond the end]
  stdout: {lines: 0}

- name: "delete-records: a dry run"
  tool: topics delete-records
  args: places --all -o json
  shows: [add --execute]
  stdout: {json: {/0/items/0/newStartOffset: 5, /0/items/0/executed: false}}

- name: "delete-records: an offset beyond the end is refused"
  tool: topics delete-records
  args: places --before-offset 6 --execute
  exit: 1
  shows: [no record was deleted]

- name: "delete-records: a time before all records"
  tool: topics delete-records
  args: places --before-time -1h --execute
  shows: [there is no record to delete]

- name: "delete-records: before an offset"
  tool: topics delete-records
  args: places:0 --before-offset 3 --execute
  shows: [deleted records in 1 partition]

- name: "offsets: the start, the end and a time"
  tool: topics offsets
  args: places --time -1h -o json
  stdout: {json: {/0/items/0/startOffset: 3, /0/items/0/endOffset: 5, /0/items/0/offsetAtTime: 3}}

- name: "positions: a deleted offset is reported"
  tool: consume
  args: places --offset 1 --exit-at-end
  shows: [the records before offset 3 were deleted]
  stdout: {lines: 2}

- name: "positions: a group's deleted offset is reported"
  tool: consume
  args: places --group late --max-messages 2 --timeout 60s
  shows: [the records from offset 1 were deleted before they were read]

- name: "positions: the group goes back"
  tool: groups reset-offsets
  args: late --topic places --shift-by -9 --execute
  shows: [the records before offset 3 were deleted]

- name: "delete-records: all"
  tool: topics delete-records
  args: places --all --execute

- name: "positions: a group's offset in an emptied partition is reported"
  tool: consume
  args: places --group late --exit-at-end --timeout 60s
  shows: [the records from offset 3 were deleted before they were read]

- name: "configs: Kafka's brackets, and a risk"
  tool: configs set
  args: topic places cleanup.policy=[compact],local.retention.ms=1000 unclean.leader.election.enable=true
  shows: [unclean.leader.election.enable is true]
  hides: [has no effect]

- name: "delete-records: a dry run refuses a compacted topic"
  tool: topics delete-records
  args: places --all
  exit: 1
  shows: [cleanup.policy=compact]

- name: "features: only validate"
  tool: features downgrade
  args: transaction.version=1 --validate-only

- name: "features: downgrade"
  tool: features downgrade
  args: group.version=0 -o json
  stdout: {json: {/0/items/0/level: 1, /0/items/0/newLevel: 0}}

- name: "features: describe"
  tool: features describe
  args: ""
  shows: [transaction.version 2 0 2]

- name: "features: an upgrade does not lower a level"
  tool: features upgrade
  args: transaction.version=1
  exit: 1
  shows: [ottla features downgrade transaction.version=1]

- name: "topics: a script deletes an internal topic with a warning"
  tool: topics delete
  args: __consumer_offsets
  shows: ["warning: topic __consumer_offsets is internal", topic __consumer_offsets deleted]

- name: "topics: a compacted topic with a name like Connect's"
  tool: topics create
  args: debezium-offsets -p 1 -c cleanup.policy=compact
  shows: [debezium-offsets]

- name: "topics: more partitions and the end of compaction get a warning there"
  tool: topics alter
  args: debezium-offsets -p 2 -c cleanup.policy=delete --validate-only
  shows: [more partitions break the order, retention deletes that state]

- name: "topics: and so does its deletion"
  tool: topics delete
  args: debezium-offsets
  shows: [the source offsets of Kafka Connect, topic debezium-offsets deleted]

- name: "perf: every record up to the size limit is read back, and the topic is deleted"
  tool: perf
  args: --topic measured --max-bytes 2148000 --duration 1h --producers 3 --consumers 2 -z lz4 -o json
  shows: [deleted topic measured]
  stdout:
    json:
      /0/records: {sent: 2000, failed: 0, unacknowledged: 0, read: 2000, unread: 0, duplicates: 0}
      /0/warnings/0/reason: SizeLimit
      /0/error: null

- name: "perf: a rate that is not reached exits 3"
  tool: perf
  args: --rate 1000000000 --max-bytes 1MB --warm-up 0
  exit: 3
  shows: [were not reached, end to end, deleted topic ottla-perf-]

- name: "perf: records that fail are an error, and the topic is deleted"
  tool: perf
  args: --config max.message.bytes=500 --rate 10
  exit: 1
  shows: [records failed, MESSAGE_TOO_LARGE, deleted topic ottla-perf-]

- name: "perf: what is not measured is null"
  tool: perf
  args: --topic measured-kept --keep-topic --max-bytes 100kB --acks 0 --consumers 0 -o json
  shows: [ottla topics delete measured-kept]
  stdout:
    json: {/0/produce/latencyMs: null, /0/endToEnd: null, /0/records/unread: null}

- name: "perf: an existing topic is refused"
  tool: perf
  args: --topic measured-kept
  exit: 1
  shows: [topic measured-kept exists]

- name: "perf: and stays"
  tool: topics delete
  args: measured-kept
  shows: [topic measured-kept deleted]

- name: "perf: an internal topic is refused"
  tool: perf
  args: --topic __share_group_state
  exit: 2
  shows: [internal topics]

- name: "perf: a compacted topic is refused"
  tool: perf
  args: --config cleanup.policy=compact
  exit: 2
  shows: [the records have no key]

- name: "perf: Kafka's script leads to it"
  tool: kafka-producer-perf-test.sh
  args: --topic orders --num-records 5
  exit: 2
  shows: [ottla perf --help]

- name: "usage: completion"
  tool: completion
  args: bash
  shows: [ottla]
