# A continuous backup of all topics, group offsets, configs and users into a bucket, which is a directory here.
#
# Run it locally:
#   ottla example backup | ottla up -f -
# Then, in a second terminal:
#   seq 1000 | ottla produce orders
#   ottla backups status              # a new recovery point every 5 seconds
#   ottla up --restore .ottla/shop/buckets/backup --free-ports    # a second cluster, from the bucket alone
#
# On Kubernetes, replace the directory with a real bucket:
#   remoteStorage:
#     url: s3://my-bucket/shop
#     region: eu-west-1
#     credentials: {secretName: bucket}   # AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
#     backup: true
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: shop
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 1
    storage: {size: 10Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage:
    url: file:backup                  # inside the data directory; file:///DIRECTORY outlives it
    backup: true
  config:
    ottla.remote.upload.interval.ms: 5000   # 5 minutes by default
    ottla.remote.backup.keep.daily: 7       # one point a day for a week, beside all of the last day
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: orders
spec:
  cluster: shop
  partitions: 3
