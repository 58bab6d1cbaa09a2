apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: main
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 10Gi}}
  listeners:
  - {name: apps, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  authorization: {type: simple}
  config:
    num.partitions: 3                 # for new topics without spec.partitions
  topicPolicies:                      # also for topics that no manifest declares
  - name: baseline
    partitions: {max: 48}
    replicas: {min: 3}
    config:
    - {name: unclean.leader.election.enable, oneOf: ["false"]}
    totals: {partitions: 2000}
