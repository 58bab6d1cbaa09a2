# Two clusters, and a link that copies topics and consumer group offsets from one to the other.
#
# Run it locally:
#   ottla example mirror > mirror.yaml
#   ottla up -f mirror.yaml
# Then, in a second terminal:
#   echo hello | ottla produce orders -b 127.0.0.1:9092
#   ottla consume orders --from-beginning -b 127.0.0.1:9192
#   ottla mirror status -b 127.0.0.1:9192
# To switch to the standby, change `state` below and start `ottla up` again.
#
# Run it on Kubernetes, with the operator installed:
#   ottla example mirror | kubectl apply -f -
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: main
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: standby
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9192, type: internal}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
spec:
  cluster: main                       # the link creates the copy on the standby
  partitions: 3
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata:
  name: main-to-standby
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving              # the same offsets on both sides; the copies are read-only
  state: Mirroring                    # Promoted waits and loses nothing; FailedOver switches at once
  topics: {include: [".*"]}           # regular expressions
  groups: {include: [".*"]}
