# refused: metadata.name: use at most 40 lower-case letters
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: 2nd-cluster}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
