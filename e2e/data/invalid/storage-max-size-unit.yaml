# refused: spec.pools[0].storage.autoExpand.maxSize: not a quantity of bytes
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 2Gi, autoExpand: {maxSize: 10GB}}}
  listeners:
  - {name: internal, port: 9092, type: internal}
