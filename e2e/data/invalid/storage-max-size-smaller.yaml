# refused: spec.pools[0].storage.autoExpand.maxSize: the maximum is smaller than storage.size
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 2Gi, autoExpand: {maxSize: 1Gi}}}
  listeners:
  - {name: internal, port: 9092, type: internal}
