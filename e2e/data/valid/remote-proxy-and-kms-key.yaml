apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: proxied}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage:
    url: s3://records
    credentials: {secretName: keys}
    proxy: {url: "http://[fd00::1]:3128", secretName: proxy-login}
    kmsKey: arn:aws:kms:eu-west-1:111122223333:alias/records
