# Tiered storage: records move from the broker's disk into a bucket, which is a directory here.
#
# Run it locally:
#   ottla example tiered | ottla up -f -
# Then, in a second terminal:
#   seq 100000 | ottla produce events
#   ottla topics describe events      # after 20 seconds, nothing is local any more
#   ottla consume events --from-beginning
#
# On Kubernetes, replace the directory with a real bucket:
#   remoteStorage:
#     url: s3://my-bucket/tiered
#     region: eu-west-1
#     credentials: {secretName: bucket}   # AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: tiered
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 1
    storage: {size: 10Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage:
    url: file:records                 # .ottla/tiered/buckets/records
  config:                             # only so that you need not wait for minutes
    log.initial.task.delay.ms: 2000
    log.retention.check.interval.ms: 2000
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: events
spec:
  cluster: tiered
  partitions: 3
  config:
    remote.storage.enable: true
    retention.ms: 31536000000         # a year in the bucket
    local.retention.ms: 10000         # 10 seconds on the disk; use hours in production
    file.delete.delay.ms: 1000        # a deleted segment's file stays for a minute by default
