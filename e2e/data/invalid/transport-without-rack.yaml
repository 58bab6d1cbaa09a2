# refused: spec.bucketTransport: the brokers need zones
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  bucketTransport: {}
  remoteStorage: {url: "s3://records", credentials: {secretName: keys}}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
