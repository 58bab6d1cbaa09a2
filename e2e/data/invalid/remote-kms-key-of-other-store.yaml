# refused: spec.remoteStorage.kmsKey: use a key's id
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "gs://records", credentials: {secretName: keys}, kmsKey: alias/records}
