# The calls of the stage `scripts`, in order; e2e/src/stages/compatibility/scripts.rs describes the fields.

- {gate: true, run: topics --create --topic orders --partitions 12 --config retention.ms=5000000 --config segment.ms=6000000}
- {gate: true, run: topics --create --topic orders}
- {gate: true, run: topics --create --topic words --replica-assignment 1}
- {gate: true, run: topics --describe}
- {gate: true, run: topics --list --colour, stderr: "'--colour'"}
- run: topics --create --topic orders --if-not-exists
- run: topics -create -topic=with.dot_and_more --replication-factor 1
- run: topics --create --topic a-topic-whose-name-is-longer-than-a-column --partitions 2
- run: topics --create --topic x --partitions 0
- run: topics --create --topic x --replication-factor 0
- run: topics --create --topic x --replication-factor 2
- run: topics --create --topic x --replica-assignment 1:1
- run: topics --create --topic x --replica-assignment 1,1:2
- run: topics --create --topic x --config retention.ms
- {run: topics --create --topic x --config colour=red, only: "Error while executing topic command : "}
- run: topics --create --topic x --partitions 2 --replica-assignment 1
- run: topics --create --topic x/y
- run: topics --create
- run: topics --list --describe
- run: topics --list
- run: topics --list --topic nothing
- run: topics --list --topic (?!w).*
- run: topics --list --topic *
- run: topics --describe
- run: topics --describe --topic orders,words --topics-with-overrides
- run: topics --describe --at-min-isr-partitions --topic w.*
- run: topics --describe --under-replicated-partitions
- run: topics --describe --topic nothing
- run: topics --describe --topic nothing --if-exists
- run: topics --describe --topic-id AAAAAAAAAAAAAAAAAAAAQQ
- run: topics --alter --topic with.* --partitions 3
- run: topics --alter --topic with.* --partitions 2
- run: topics --alter --topic with.* --partitions 4 --replica-assignment 1,1,1,1
- run: topics --alter --topic orders --partitions 13 --config retention.ms=1
- run: topics --describe --topic with.*
- run: topics --delete --topic with.*
- run: topics --delete --topic with.*
- run: topics --delete --topic with.* --if-exists
- run: topics --version
- run: topics --help
- {run: "topics --list --zookeeper {server}", stderr: use --bootstrap-server}

- gate: true
  run: console-producer --topic orders --sync --timeout 0 --property parse.key=true --property key.separator=:!
  input: "a:!1\nb:!2\r\nc:!3:!4\nd:!\ne:!5\nf:!6"
- gate: true
  run: console-producer --broker-list {server} --topic words --sync --producer-property linger.ms=0 --compression-codec
  kafka: console-producer --topic words --sync --producer-property linger.ms=0 --compression-codec
  input: "one\n\ntwö\nthree\n"
- {gate: true, run: get-offsets --topic orders}
- {gate: true, run: console-consumer --topic words --from-beginning --max-messages 3 --group app --property print.key=true}
- run: console-producer --topic words --sync --timeout 0 --reader-property parse.key=true --reader-property parse.headers=true --reader-property null.marker=-
  input: "h:1,i:-\tk\t-\n-\t-\t12345678\n"
- {run: console-producer --topic words --sync --timeout 0 --property parse.key=true, input: "k\tv\nno separator\nk\tw\n", stderr: "line 2: no key.separator"}
- {run: console-producer --topic words --sync --command-property max.request.size=10, input: "too large for the request\n"}
- {run: console-producer --topic words --command-property max.request.size=10, input: "too large\n", stderr: 1 of 1 record not written}
- {run: console-producer --topic words --command-property acks=7, stderr: acks=7}
- {run: console-producer --topic words --command-property colour=red --socket-buffer-size 1, stderr: colour has no effect}
- run: topics --create --topic small --config max.message.bytes=100
- {run: console-producer --topic small --timeout 100, input: "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n11\n12\n"}
- run: console-consumer --topic small --partition 0 --offset 0 --max-messages 12 --timeout-ms 30000
- {run: console-producer --topic made-by-producer --sync --timeout 0, input: "x\n"}
- run: console-consumer --topic words --from-beginning --group fields --max-messages 7 --formatter-property print.timestamp=true --formatter-property print.partition=true --formatter-property print.offset=true --formatter-property print.epoch=true --formatter-property print.headers=true --formatter-property print.key=true
- run: console-consumer --topic words --partition 0 --offset 4 --max-messages 2 --formatter-config {input}
  input: "print.key=true\nprint.headers=true\nkey.separator=\\ | \nline.separator=;\nnull.literal=NIL\nheaders.separator=+\n"
- run: console-consumer --topic words --partition 0 --offset 5 --max-messages 1 --value-deserializer org.apache.kafka.common.serialization.LongDeserializer
- run: console-consumer --topic words --partition 0 --offset 5 --max-messages 1 --property value.deserializer=org.apache.kafka.common.serialization.DoubleDeserializer
- run: console-consumer --topic words --partition 0 --offset 2 --max-messages 1 --value-deserializer org.apache.kafka.common.serialization.BytesDeserializer
- run: console-consumer --topic words --partition 0 --offset 5 --max-messages 1 --value-deserializer org.apache.kafka.common.serialization.ByteArrayDeserializer
  kafka: console-consumer --topic words --partition 0 --offset 5 --max-messages 1
- {run: console-consumer --topic words --partition 0 --offset earliest --value-deserializer org.apache.kafka.common.serialization.LongDeserializer, stderr: record 0}
- run: console-consumer --topic words --partition 0 --offset 2 --max-messages 2 --skip-message-on-error --value-deserializer org.apache.kafka.common.serialization.IntegerDeserializer
- run: console-consumer --whitelist made.* --group pattern --from-beginning --max-messages 1 --formatter kafka.tools.DefaultMessageFormatter
  kafka: console-consumer --include made.* --group pattern --from-beginning --max-messages 1
- {run: console-consumer --topic orders --from-beginning --max-messages 6 --consumer-property group.id=all, is_unordered: true}
- {run: console-consumer --topic words --group idle --timeout-ms 3000, stderr: Processed a total of 0 messages}
- run: console-consumer --topic words --group static --from-beginning --max-messages 1 --command-property group.instance.id=one --command-property session.timeout.ms=600000
- run: console-consumer --topic __consumer_offsets --partition 0 --offset earliest --max-messages 4 --formatter org.apache.kafka.tools.consumer.OffsetsMessageFormatter
  only: '^\{"key":\{"type":1,.*?"offset":3,|"metadata":.*?\}\}\}'
- run: console-consumer --topic words --offset 1
- run: console-consumer --topic words --partition 0 --group app
- run: console-consumer --topic words --from-beginning --command-property auto.offset.reset=latest
- {run: console-consumer --topic words --formatter com.example.Formatter, stderr: com.example.Formatter}

- {run: "get-offsets --broker-list {server} --topic words --time -2", kafka: get-offsets --topic words --time -2}
- run: get-offsets --exclude-internal-topics --partitions 0,11
- run: get-offsets --topic-partitions orders:2-4,w.*,orders:10- --time earliest
- run: get-offsets --topic words --time 1000
- run: get-offsets --topic words --time 9000000000000
- run: get-offsets --topic words --time yesterday
- run: get-offsets --topic nothing

- {gate: true, run: consumer-groups --describe --group app}
- {gate: true, run: consumer-groups --reset-offsets --group app --topic orders --to-latest --dry-run}
- run: consumer-groups --list
- run: consumer-groups --list --state --type
- run: consumer-groups --list --state stable
- run: consumer-groups --list --state sleepy
- run: consumer-groups --describe --all-groups
- run: consumer-groups --describe --group nothing
- run: consumer-groups --describe --group static --group app --state
- run: consumer-groups --describe --group static --state --verbose
- run: consumer-groups --describe --group static --group app --members
- run: consumer-groups --describe --group static --members --verbose
- {run: consumer-groups --describe --group static --offsets --verbose, only: '(?m)^(GROUP.*|static +words +0 )| 1 +7 +6 .*'}
- run: consumer-groups --describe
- run: consumer-groups --reset-offsets --group static --all-topics --to-earliest --execute
- run: consumer-groups --reset-offsets --group app --topic words --shift-by -2 --execute
- run: consumer-groups --reset-offsets --group app --topic orders:1 --shift-by -2 --execute
- run: consumer-groups --reset-offsets --group app --topic orders:0,3 --topic words --to-offset 2
- run: consumer-groups --reset-offsets --group app --topic orders:0,3 --topic words --to-current
- run: consumer-groups --reset-offsets --group app --all-topics --to-datetime 2020-01-01T00:00:00.000
- run: consumer-groups --reset-offsets --group app --all-topics --to-datetime 2120-01-01T00:00:00.000+01:00
- {run: consumer-groups --reset-offsets --group app --all-topics --to-datetime 1795372200 --execute, only: "Error: Executing consumer group command failed"}
- run: consumer-groups --reset-offsets --group app --all-topics --by-duration PT1H --export
- run: consumer-groups --reset-offsets --group app --group idle --topic a-topic-whose-name-is-longer-than-a-column --to-earliest --export
- {run: "consumer-groups --reset-offsets --group new --from-file {input} --execute", input: "words,0,4\n\"orders\",1,900\n"}
- {run: "consumer-groups --reset-offsets --group new --group app --from-file {input}", input: "new,words,0,2\n"}
- run: consumer-groups --reset-offsets --group app --topic orders:99 --to-earliest
- run: consumer-groups --reset-offsets --group app --topic nothing --to-earliest
- run: consumer-groups --reset-offsets --group app --to-earliest
- run: consumer-groups --reset-offsets --group app --all-topics --to-earliest --to-latest
- run: consumer-groups --describe --group app --group new
- run: consumer-groups --delete-offsets --group new --topic words --topic orders:1
- run: consumer-groups --delete-offsets --group static --topic words
- run: consumer-groups --delete-offsets --group nothing --topic words
- run: consumer-groups --delete --group new --group idle
- run: consumer-groups --delete --group all --group static --group nothing
- run: consumer-groups --validate-regex a.*

- gate: true
  run: delete-records --offset-json-file {input}
  is_unordered: true
  input: '{"version":1,"partitions":[{"topic":"words","partition":0,"offset":2},{"topic":"orders","partition":0,"offset":-1},{"topic":"orders","partition":1,"offset":99}]}'
- {run: "delete-records --offset-json-file {input}", input: '{"partitions":[{"topic":"words","partition":0}]}'}
- run: get-offsets --topic words --time earliest

- {gate: true, run: "configs --alter --entity-type topics --entity-name words --add-config cleanup.policy=[compact,delete],retention.ms=90000000"}
- {gate: true, run: configs --describe --topic words}
- run: configs --alter --topic words --delete-config cleanup.policy,retention.ms
- {run: "configs --alter --topic words --add-config-file {input}", input: "segment.ms = 7000000\n"}
- run: configs --alter --topic words --add-config colour=red
- run: configs --alter --topic words --add-config cleanup.policy=compact,delete
- run: configs --describe --topic words --all
- run: configs --describe --entity-type topics
- run: configs --describe --topic nothing
- run: configs --describe --topic nothing --all
- run: configs --alter --broker-defaults --add-config log.retention.ms=900000000
- run: configs --alter --entity-type brokers --entity-name 1 --add-config log.roll.ms=900000000
- run: configs --describe --entity-type brokers
- run: configs --describe --broker 7
- run: configs --describe --broker one
- run: configs --alter --broker-logger 1 --add-config root=WARN
- run: configs --describe --broker-logger 1
- run: configs --describe --broker-logger 1 --bootstrap-controller {controller}
- run: configs --alter --broker-logger 1 --add-config root=INFO --bootstrap-controller {controller}
- run: configs --alter --group app --add-config consumer.session.timeout.ms=50000
- {run: configs --describe --entity-type groups, is_unordered: true}
- run: configs --alter --user alice --add-config producer_byte_rate=10485760,consumer_byte_rate=2048,request_percentage=0.5
- run: configs --alter --entity-type users --entity-default --entity-type clients --entity-name app --add-config producer_byte_rate=1024
- run: configs --alter --ip 127.0.0.9 --add-config connection_creation_rate=100
- run: configs --alter --user alice --add-config SCRAM-SHA-512=[iterations=8192,password=secret]
- run: configs --alter --user alice --add-config SCRAM-SHA-256=[password=secret]
- run: configs --alter --user alice --add-config SCRAM-SHA-256=[password=secret],producer_byte_rate=1
- run: configs --describe --entity-type users
- run: configs --describe --user nobody
- run: configs --describe --entity-type users --entity-type clients
- run: configs --describe --entity-type ips
- run: configs --alter --user alice --delete-config SCRAM-SHA-512
- run: configs --alter --user alice --delete-config request_percentage
- run: configs --alter --user alice --delete-config request_percentage
- run: configs --describe --user alice
- run: configs --alter --entity-type topics --add-config retention.ms=1

# Last, because Kafka's tool leaves a group with a random name.
- {run: console-consumer --include made.*|words --from-beginning --max-messages 6, is_unordered: true}

- {gate: true, run: "acls --add --allow-principal User:alice --operation Read --topic orders"}
- {gate: true, run: acls --list}
- {run: "acls --add --allow-principal User:alice --operation read --topic orders"}
- {run: "acls --add --allow-principal User:bob --producer --idempotent --topic pre --transactional-id t --resource-pattern-type prefixed", only: '(?m)^Adding.*|\(principal.*', is_unordered: true}
- {run: "acls --add --allow-principal User:carol --consumer --topic orders --group * --allow-host 10.0.0.1", only: '(?m)^Adding.*|\(principal.*', is_unordered: true}
- run: acls --add --deny-principal User:* --deny-host 10.0.0.2 --cluster --operation DescribeConfigs --bootstrap-controller {controller}
- {run: acls --list --topic prefix --topic orders --resource-pattern-type match, is_unordered: true}
- {run: "acls --list --principal User:carol", is_unordered: true}
- {run: "acls --list --cluster --bootstrap-controller {controller}", is_unordered: true}
- run: acls --add --allow-principal User:alice --operation Write --group app
- run: acls --add --topic orders
- {run: acls --remove --topic orders, only: 'Are you sure.*|Error while executing ACL command'}
- {run: "acls --remove --allow-principal User:alice --operation Read --topic orders", only: '(?s)Are you sure.*Error while executing ACL command'}
- run: acls --remove --force --allow-principal User:alice --operation Read --topic orders
- run: acls --remove --force --topic pre --resource-pattern-type any
- {run: acls --list, is_unordered: true}

- gate: true
  run: reassign-partitions --verify --reassignment-json-file {input}
  input: '{"partitions":[{"topic":"words","partition":0,"replicas":[1]},{"topic":"orders","partition":10,"replicas":[1]}]}'
- run: reassign-partitions --list
- run: reassign-partitions --list --bootstrap-controller {controller}
- {run: "reassign-partitions --generate --broker-list 1 --topics-to-move-json-file {input}", input: '{"topics":[{"topic":"words"},{"topic":"orders"}]}', only: '(?m)^[A-Z].*|^$|\{"version.*?\[|\{"topic.*?"log_dirs":\["(any|.dir./)'}
- run: reassign-partitions --execute --reassignment-json-file {input} --throttle 1000000 --replica-alter-log-dirs-throttle 1000000
  input: &move '{"partitions":[{"topic":"words","partition":0,"replicas":[1],"log_dirs":["{dir}/b"]}]}'
- run: configs --describe --broker 1
- run: configs --describe --topic words
- {run: "reassign-partitions --verify --reassignment-json-file {input} --preserve-throttles", input: *move, only: "Status.*\n.*\nReassignment of replica words-0-1 "}
- {run: "reassign-partitions --cancel --reassignment-json-file {input}", input: '{"partitions":[{"topic":"words","partition":0,"replicas":[1]}]}'}
- run: configs --describe --broker 1
- {run: "reassign-partitions --execute --reassignment-json-file {input}", input: '{"partitions":[{"topic":"words","partition":0,"replicas":[4]}]}', only: "^Error.*"}
- {run: "reassign-partitions --execute --reassignment-json-file {input}", input: '{"partitions":[{"topic":"nothing","partition":0,"replicas":[1]}]}', only: "^Error.*"}
- run: reassign-partitions --list --throttle 1

- gate: true
  run: storage format -t MkU3OEVBNTcwNTJENDM2Qk -c {input} --standalone --release-version 4.1
  input: &node |
    process.roles=broker,controller
    node.id=1
    listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093
    controller.listener.names=CONTROLLER
    controller.quorum.bootstrap.servers=127.0.0.1:9093
    log.dirs={dir}/one,{dir}/two
  is_unordered: true
- {run: "storage format -t MkU3OEVBNTcwNTJENDM2Qk -c {input} --standalone", input: *node}
- {run: "storage format -t MkU3OEVBNTcwNTJENDM2Qk -c {input} --standalone --ignore-formatted", input: *node}
- {run: "storage format -c {input} --standalone --ignore-formatted", input: *node, stderr: --cluster-id}
- {run: "storage info -c {input}", input: *node}
- run: storage info -c {input}
  input: "process.roles=broker\nnode.id=1\ncontroller.listener.names=C\nlistener.security.protocol.map=C:PLAINTEXT,PLAINTEXT:PLAINTEXT\ncontroller.quorum.voters=2@a:1\nlog.dirs={dir}/one/__cluster_metadata-0,{dir}/none\n"
- {run: storage random-uuid, only: '\n'}
- run: storage version-mapping -r 4.2-IV0
- run: storage version-mapping -r 4.3
- run: storage version-mapping -r 4.4
- run: storage version-mapping -r 4.0
- run: storage version-mapping -r 3.8
- run: storage feature-dependencies -f eligible.leader.replicas.version=1 -f metadata.version=25 -f group.version=1 -f share.version=1 -f streams.version=1

- {gate: true, run: broker-api-versions}
- {gate: true, run: cluster cluster-id}
- run: cluster cluster-id -C {controller}
- {run: cluster list-endpoints --include-fenced-brokers, only: &without-numbers '\D+'}
- {run: "cluster list-endpoints -C {controller}", only: *without-numbers}
- run: cluster list-endpoints -C {controller} --include-fenced-brokers
- run: cluster unregister --id 77
- run: cluster unregister-controller --id 77
- run: cluster api-versions
- run: cluster api-versions -C {controller}
- gate: true
  run: metadata-quorum --bootstrap-server {server} describe --status
  only: &status '(?m)^(Cluster|LeaderId|Max|CurrentObservers).*|^\w+: +|"\w+": |\["CONTROLLER.*'
- {run: "metadata-quorum --bootstrap-controller {controller} describe --status", only: *status}
- run: metadata-quorum --bootstrap-server {server} describe --replication --human-readable
  only: 'NodeId.*|ms ago|Leader.*'
- run: metadata-quorum --bootstrap-server {server} describe
- run: metadata-quorum --bootstrap-server {server} add-controller
- run: metadata-quorum --bootstrap-server {server} --command-config {input} add-controller --dry-run
  input: *node
  only: '.* directory id | and endpoints.*'
- run: metadata-quorum --bootstrap-server {server} remove-controller -i 7 -d MkU3OEVBNTcwNTJENDM2Qg --dry-run
- run: metadata-quorum --bootstrap-server {server} remove-controller -i 7 -d MkU3OEVBNTcwNTJENDM2Qg --dry-run --unregister
- run: metadata-quorum --bootstrap-server {server} remove-controller -i 7 -d MkU3OEVBNTcwNTJENDM2Qg
- {gate: true, run: run-class kafka.admin.TopicCommand --list, kafka: topics --list}
