# refused: spec.pools: for more brokers, add a pool to spec.pools, such as {name: brokers, roles: [broker], replicas: 1, firstNodeId: 100, storage: {size: 10Gi}}
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 4, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
