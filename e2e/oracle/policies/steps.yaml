# The requests of the stage `topic-policies`. Each continues from the state that the previous one left.
#
# Codes: 17 INVALID_TOPIC_EXCEPTION, 29 TOPIC_AUTHORIZATION_FAILED, 31 CLUSTER_AUTHORIZATION_FAILED, 36 TOPIC_ALREADY_EXISTS,
# 37 INVALID_PARTITIONS, 38 INVALID_REPLICATION_FACTOR, 39 INVALID_REPLICA_ASSIGNMENT, 40 INVALID_CONFIG, 44 POLICY_VIOLATION.
# Without a `user`, a super user sends the request. `alter` without a topic changes the cluster's defaults.

# One broker of Ottla.
setup:
- {name: a topic from before the policies, command: create, topics: [{name: store.OLD, partitions: 5}], codes: [0]}
- name: the policies are set
  library: Java
  command: alter
  config:
    ottla.topic.policies: >
      {"version": 1, "exemptTopics": ["_registry"], "policies": [
        {"name": "store", "prefixes": ["store."], "namePattern": "store\\.[a-z]+", "exceptPattern": ".*-repartition",
         "partitions": {"max": 3},
         "config": [{"name": "retention.ms", "max": 86400000}, {"name": "cleanup.policy", "oneOf": ["delete"]}]},
        {"name": "small", "prefixes": ["small."], "totals": {"topics": 2, "partitions": 4}},
        {"name": "ledger", "prefixes": ["ledger."], "allowDeletion": false},
        {"name": "reserved", "prefixes": ["_"], "totals": {"topics": 0}},
        {"name": "trial", "prefixes": ["trial."], "action": "Warn", "replicas": {"min": 3}}]}
  codes: [0]

# That broker, and Apache Kafka with StorePolicy.java.
creations:
- name: a validation has the verdict of each topic
  command: create
  validateOnly: true
  topics:
  - {name: store.orders, config: &day {retention.ms: "86400000"}}
  - {name: store.wide, partitions: 4, config: *day}
  codes: [0, 44]
  says: "topic 'store.wide' violates policy 'store': the number of partitions is 4 (set on the topic), but the maximum is 3"
- name: each topic fails alone
  command: create
  topics:
  - {name: store.orders2, config: *day}
  - {name: store.orders, config: *day}
  - {name: store.forever, config: {retention.ms: "-1"}}
  - {name: other, partitions: 4}
  codes: [44, 0, 44, 0]
  says: retention.ms is -1 (unlimited, set on the topic)
- {name: a default counts, command: create, topics: [{name: store.week}], codes: [44], says: "604800000 (the cluster's default)"}
- name: a manual assignment counts
  command: create
  topics:
  - {name: store.three, assignment: [[1], [1], [1]], config: *day}
  - {name: store.four, assignment: [[1], [1], [1], [1]], config: *day}
  codes: [0, 44]
- name: other errors come first
  command: create
  topics: &invalid
  - {name: store.orders, partitions: 4}
  - {name: store.a/b}
  - {name: store.config, config: {unknown: "1"}}
  - {name: store.replicas, replicas: 2}
  - {name: store.assigned, assignment: [[9]]}
  codes: [36, 17, 40, 38, 39]
- {name: other errors come first in a validation, command: create, validateOnly: true, topics: *invalid, codes: [36, 17, 40, 38, 39]}
- {name: authorization comes first, user: guest, command: create, topics: [{name: store.week}], codes: [29]}

# Only Ottla's broker.
changes:
- name: an exception lifts the rules for names and configs, but not for partitions
  command: create
  topics: [{name: store.a-repartition, config: {retention.ms: "-1"}}, {name: store.b-repartition, partitions: 4}]
  codes: [0, 44]
- {name: exemptions are exact, command: create, topics: [{name: _schemas}, {name: _registry}, {name: _schemas2}], codes: [0, 0, 44]}

- name: totals include the same request
  command: create
  topics: [{name: small.a}, {name: small.b}, {name: small.c}]
  codes: [0, 0, 44]
  says: raises the total of topics from 2 to 3
- {name: partitions up to the total, command: grow, topic: small.a, partitions: 3, codes: [0]}
- {name: partitions beyond the total, command: grow, topic: small.b, partitions: 2, codes: [44]}
- {name: a deletion frees the total, command: delete, topic: small.a, codes: [0]}
- {name: partitions within the freed total, command: grow, topic: small.b, partitions: 2, codes: [0]}
- {name: a validation of partitions, command: grow, validateOnly: true, topic: store.orders, partitions: 4, codes: [44]}

- {name: a config is set, command: alter, topic: store.orders, config: {retention.ms: "86400001"}, codes: [44]}
- {name: a config is validated, command: alter, validateOnly: true, topic: store.orders, config: {retention.ms: "-1"}, codes: [44]}
- {name: a config is deleted, command: alter, operation: DELETE, topic: store.orders, config: {retention.ms: null}, codes: [44]}
- {name: a list grows, command: alter, operation: APPEND, topic: store.orders, config: {cleanup.policy: compact}, codes: [44]}
- {name: AlterConfigs omits a config, library: Python, command: replace, topic: store.orders, config: {segment.ms: "9000"}, codes: [44]}
- {name: AlterConfigs keeps it, library: Python, command: replace, topic: store.orders, config: {retention.ms: "9000"}, codes: [0]}

- {name: a violation blocks no other change, command: alter, topic: store.OLD, config: {segment.ms: "9000"}, codes: [0]}
- {name: a violation shrinks, command: alter, topic: store.OLD, config: {retention.ms: "90000000"}, codes: [0]}
- {name: it does not grow back, command: alter, topic: store.OLD, config: {retention.ms: "90000001"}, codes: [44]}
- {name: too many partitions get no more, command: grow, topic: store.OLD, partitions: 6, codes: [44]}
- {name: an invalid count comes first, command: grow, topic: store.OLD, partitions: 4, codes: [37]}

- {name: a refused automatic creation fails the producer, command: produce, topic: store.auto, codes: [17]}
- {name: an allowed automatic creation, command: produce, topic: ledger.entries, codes: [0]}
- {name: a deletion by name, command: delete, topic: ledger.entries, codes: [44]}
- {name: a deletion by id, library: Java, command: delete-by-id, topic: ledger.entries, codes: [44], says: protected by policy 'ledger'}
- {name: a deletion of records, command: delete-records, topic: ledger.entries, codes: [44]}
- {name: a deletion of other records, command: delete-records, topic: store.orders, codes: [0]}

- {name: a warning allows the change, command: create, topics: [{name: trial.a}], codes: [0]}
- {name: invalid policies, library: Java, command: alter, config: {ottla.topic.policies: "{}"}, codes: [40], says: version}
- {name: a tenant removes the policies, library: Java, user: guest, command: alter, config: {ottla.topic.policies: ""}, codes: [31]}
- {name: a protected topic's retention, command: alter, topic: ledger.entries, config: {retention.ms: "1"}, codes: [44]}
- {name: a default that it inherits, library: Java, command: alter, config: {log.cleanup.policy: compact}, codes: [44], says: protected by policy 'ledger'}
- {name: its own value, command: alter, topic: ledger.entries, config: {cleanup.policy: delete}, codes: [0]}
- {name: a default may cause violations, library: Java, command: alter, config: {log.cleanup.policy: compact}, codes: [0]}

# That broker's samples at the end.
metrics:
- ottla_policy_violations{policy="store"} 3
- ottla_policy_violations{policy="small"} 0
- ottla_policy_violations{policy="trial"} 1
- ottla_policy_violating_changes_total{policy="trial",action="Warn"} 1
- ottla_policy_violating_changes_total{policy="ledger",action="Deny"} 5

# The three nodes of examples/topic-policies.yaml.
example:
- {name: a reassignment lowers the factor, command: reassign, topic: store.sales.orders, replicas: [0, 1], codes: [44], says: baseline}
- {name: a reassignment keeps it, command: reassign, topic: store.sales.orders, replicas: [2, 1, 0], codes: [0]}
- {name: the ledger's retention shrinks, command: alter, topic: ledger.entries, config: {retention.ms: "1"}, codes: [44]}
- {name: the default retention becomes unlimited, command: alter, config: {log.retention.ms: "-1"}, codes: [0]}
