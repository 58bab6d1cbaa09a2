# refused: spec.pools: Required value
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  listeners:
  - {name: internal, port: 9092, type: internal}
