# The steps of the stage `audit`: commands of Apache Kafka's tools, and the events that each must add to the audit log.
#
# `run` is a class below org.apache.kafka.tools with its arguments; FILE stands for a file with the text of `file`.
# A step logs in as `user`, by default admin. `changes` lists all its events of the class Changes, in order, and `others`
# some of its other events. An event may have more fields than are listed. Every secret contains the word MARKED.

- name: create a topic
  run: TopicCommand --create --topic orders --partitions 2 --config cleanup.policy=delete
  changes:
  - type_uid: 600301
    status_id: 1
    actor: {user: {name: "User:admin"}}
    src_endpoint: {ip: 127.0.0.1}
    resources: [{type: topic, name: orders, data: {partitions: {to: "2"}, cleanup.policy: {to: delete}}}]
  others:
  - {class_uid: 3002, status_id: 1, user: {name: "User:admin"}, auth_protocol: PLAIN, service: {name: SASL}}

- name: shorten its retention
  run: ConfigCommand --alter --topic orders --add-config retention.ms=3600000
  changes:
  - api: {operation: IncrementalAlterConfigs}
    actor: {user: {name: "User:admin"}, app_name: adminclient-1}
    resources: [{name: orders, data: {retention.ms: {from: "604800000", to: "3600000"}}}]

- name: a refused change, with a secret under an unknown key
  run: ConfigCommand --alter --topic orders --add-config api.key=MARKED
  fails: true
  changes:
  - {status_id: 2, status_code: INVALID_CONFIG, resources: [{data: {api.key: {to: "[hidden]"}}}]}

- name: a broker's password
  run: ConfigCommand --alter --broker 1 --add-config listener.name.sasl.ssl.key.password=MARKED
  fails: true
  changes:
  - resources: [{type: broker, name: "1", data: {listener.name.sasl.ssl.key.password: {to: "[hidden]"}}}]

- name: no log level affects the audit log
  run: ConfigCommand --alter --broker-logger 1 --add-config root=ERROR
  changes:
  - resources: [{type: broker-logger, name: "1", data: {root: {from: INFO, to: ERROR}}}]

- name: add partitions
  run: TopicCommand --alter --topic orders --partitions 3
  changes:
  - resources: [{data: {partitions: {from: "2", to: "3"}}}]

- name: produce to a topic that is created automatically
  run: ProducerPerformance --topic clicks --num-records 10 --throughput -1 --payload-file FILE
  file: a MARKED record
  changes:
  - {api: {operation: Metadata}, actor: {user: {name: "User:admin"}}, activity_id: 1, resources: [{name: clicks}]}
  others:
  - {metadata: {log_name: Access}, api: {operation: Produce}, resources: [{name: clicks}]}

- name: a group's member changes nothing by committing and leaving
  run: consumer.ConsoleConsumer --topic clicks --group billing --from-beginning --max-messages 10
  changes:
  - {api: {operation: FindCoordinator}, resources: [{name: __consumer_offsets}]}
  others:
  - {metadata: {log_name: Access}, api: {operation: Fetch}, resources: [{name: clicks}]}

- name: reset its offsets
  run: consumer.group.ConsumerGroupCommand --group billing --topic clicks --reset-offsets --to-offset 4 --execute
  changes:
  - resources: [{type: group, name: billing, data: {clicks-0: {from: "10", to: "4"}}}]

- name: delete the group
  run: consumer.group.ConsumerGroupCommand --group billing --delete
  changes:
  - {activity_id: 4, status_id: 1, resources: [{type: group, name: billing}]}

- name: delete records
  run: DeleteRecordsCommand --offset-json-file FILE
  file: '{"version": 1, "partitions": [{"topic": "clicks", "partition": 0, "offset": -1}]}'
  changes:
  - resources: [{name: clicks, data: {clicks-0: {from: "0", to: "10"}}}]

- name: set a password
  run: ConfigCommand --alter --user shop --add-config SCRAM-SHA-512=[password=MARKED]
  changes:
  - {activity_id: 1, resources: [{type: scram-credential, name: "User:shop", data: {mechanism: SCRAM-SHA-512}}]}

- name: set a quota
  run: ConfigCommand --alter --user shop --add-config producer_byte_rate=1024
  changes:
  - resources: [{type: client-quota, name: user=shop, data: {producer_byte_rate: {from: null, to: "1024"}}}]

- name: create a delegation token
  run: DelegationTokenCommand --create --max-life-time-period -1
  changes:
  - resources: [{type: delegation-token, data: {owner: "User:admin"}}]

- name: add an ACL
  run: AclCommand --add --allow-principal User:guest --operation Describe --topic orders
  changes:
  - resources: [{type: acl, name: "User:guest", data: {permission: ALLOW, operation: DESCRIBE, resource_name: orders}}]

- name: a denied deletion
  user: guest
  run: TopicCommand --delete --topic orders
  fails: true
  changes: []
  others:
  - metadata: {log_name: Denials}
    status_code: TOPIC_AUTHORIZATION_FAILED
    actor: {user: {name: "User:guest"}}
    resources: [{name: orders, data: {operation: DELETE, enforced: "true"}}]

- name: remove the ACLs that a filter matches
  run: AclCommand --remove --topic orders --force
  changes:
  - {activity_id: 4, resources: [{type: acl, name: "User:guest", data: {operation: DESCRIBE}}]}

- name: a wrong password
  password: MARKED
  run: TopicCommand --list
  fails: true
  changes: []
  others:
  - {class_uid: 3002, status_id: 2, user: {name: "User:admin"}, actor: {user: {name: "User:ANONYMOUS"}}}

- name: lower a feature
  run: FeatureCommand downgrade --feature streams.version=0
  changes:
  - {status_id: 1, resources: [{type: feature, name: streams.version, data: {level: {from: "1", to: "0"}}}]}

- name: delete the topic
  run: TopicCommand --delete --topic orders
  changes:
  - {type_uid: 600304, status_id: 1, resources: [{name: orders, data: {partitions: {from: "3", to: null}}}]}
