# refused: spec.pools[0].storage.storageClass: unknown field
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi, storageClass: fast}}
  listeners:
  - {name: internal, port: 9092, type: internal}
