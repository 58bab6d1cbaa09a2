# refused: spec.pools: no pool has the broker role: add it to at least one pool
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
