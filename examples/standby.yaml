# Two secured clusters, and a link that keeps the second one ready to take over. On Kubernetes, with the operator:
#   ottla example standby | kubectl apply -f -
#   kubectl get kafkamirrorlinks.ottla.dev dr
# The operator gives the link's workers credentials for both clusters, with only the rights that this link needs.
# docs/operations/disaster-recovery.md promotes the standby, fails over and goes back.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: main
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  authorization: {type: simple}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: standby
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: mutual, port: 9193, type: internal, tls: true, authentication: {type: tls}}
  authorization: {type: simple}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: shop.orders
spec:
  cluster: main
  partitions: 3
  deletionPolicy: Retain
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata:
  name: dr
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving              # the same offsets on both sides; the copies are read-only
  state: Mirroring                    # Promoted for a planned switch, FailedOver after a disaster
  topics: {include: ['shop\..*']}
  groups: {include: ['shop\..*']}
