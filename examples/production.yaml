# A cluster across three zones with a backup, sized for 10 MB/s that are kept for a day. See docs/start/production.md.
#
# Edit the sizes and the bucket, and run it with the operator installed:
#   ottla example production > cluster.yaml
#   kubectl create secret generic bucket --from-env-file bucket.env    # AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
#   kubectl apply -f cluster.yaml
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: production
spec:
  pools:
  - name: controllers
    roles: [controller]
    replicas: 3
    storage: {size: 10Gi}
    resources: {requests: {cpu: 250m}, limits: {memory: 1Gi}}
    template:
      spec:
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {ottla.dev/cluster: production, ottla.dev/pool: controllers}}
        topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {ottla.dev/cluster: production, ottla.dev/pool: controllers}}
  - name: brokers
    roles: [broker]
    replicas: 3
    firstNodeId: 100
    storage:
      size: 1200Gi
      autoExpand: {maxSize: 2Ti}
    resources: {requests: {cpu: "1"}, limits: {memory: 4Gi}}
    template:
      spec:
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {matchLabels: {ottla.dev/cluster: production, ottla.dev/pool: brokers}}
        topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {ottla.dev/cluster: production, ottla.dev/pool: brokers}}
  rack: {topologyKey: topology.kubernetes.io/zone}
  listeners:
  - {name: apps, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  authorization: {type: simple}
  remoteStorage:
    url: s3://my-bucket/production
    region: eu-west-1
    credentials: {secretName: bucket}
    backup: true
  restore: {ifBackupExists: true}     # a rebuilt cluster gets its records back; the first one starts empty
  config:
    auto.create.topics.enable: "false"
    log.retention.ms: 86400000
    ottla.remote.backup.keep.daily: 7
    replica.selector.class: org.apache.kafka.common.replica.RackAwareReplicaSelector
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: shop.orders
spec:
  cluster: production
  partitions: 12
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata:
  name: shop
spec:
  cluster: production
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - resource: {type: topic, name: shop., patternType: prefix}
      operations: [Read, Write]
    - resource: {type: group, name: shop., patternType: prefix}
      operations: [Read]
