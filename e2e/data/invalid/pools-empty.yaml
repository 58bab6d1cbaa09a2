# refused: spec.pools: should have at least 1 items
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools: []
  listeners:
  - {name: internal, port: 9092, type: internal}
