# Rules for topics. The brokers enforce them for every client: resources, scripts, Kafka Streams and Kafka Connect.
#   ottla up -f topic-policies.yaml
#   ottla topics create store.sales.refunds --partitions 100      # refused
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: shared
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 3
    storage: {size: 10Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
  topicPolicies:                      # every matching policy applies
  - name: baseline                    # no prefixes: all topics
    partitions: {max: 48}             # Kafka Connect's offsets topic has 25
    replicas: {min: 3}
    config:
    - {name: min.insync.replicas, min: 2}
    - {name: unclean.leader.election.enable, oneOf: ["false"]}
  - name: store
    prefixes: [store.]
    namePattern: 'store\.[a-z0-9_]+\.[a-z0-9_]+'
    # Kafka Streams, Kafka Connect and Debezium choose the names and the retention of their own topics.
    exceptPattern: '.*[.-](changelog|repartition|subscription-.*topic|SUBSCRIPTION-.*topic|configs|offsets|status|schema-history|transaction)'
    config:
    - {name: retention.ms, max: 2592000000}       # 30 days
    totals: {topics: 200, partitions: 2000}
  - name: ledger
    prefixes: [ledger.]
    allowDeletion: false
    config:
    - {name: retention.ms, min: 31536000000}      # a year; the retention may be shortened to this
    - {name: retention.bytes, oneOf: [-1]}
    - {name: cleanup.policy, oneOf: [delete]}
  userNamespaces:
  - namespace: store
    prefixes: [store.]
    maxUsers: 20
    maxQuotas: {producerByteRate: 10485760, consumerByteRate: 20971520}   # for each user, on each broker
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: store.sales.orders
spec:
  cluster: shared
  partitions: 6
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: ledger.entries
spec:
  cluster: shared
  partitions: 3
  config:
    retention.ms: -1
