# refused: spec.pools[0].replicas: should be greater than or equal to 1
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 0, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
