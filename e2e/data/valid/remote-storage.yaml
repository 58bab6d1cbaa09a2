# A bucket of each provider.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: s3}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/a/b/", region: eu-west-1, endpoint: "https://[::1]:9000", ca: {secretName: ca}, credentials: {secretName: keys}}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: gcs}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "gs://records", credentials: {type: environment}, takeoverGeneration: 2, movedFrom: "gs://old"}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: azure}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "azure://records/a", account: shop, credentials: {type: workload-identity}}
