# refused: spec.pools: the node IDs of two pools overlap: change the firstNodeId of one of them
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: controllers, roles: [controller], replicas: 3, firstNodeId: 1, storage: {size: 10Gi}}
  - {name: brokers, roles: [broker], replicas: 2, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
