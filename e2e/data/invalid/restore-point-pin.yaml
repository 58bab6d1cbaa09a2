# refused: spec.restore.point: use latest
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
  restore: {point: "pin:before upgrade"}
