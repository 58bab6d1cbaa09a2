# refused: spec.pools[0].storage: Required value
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1}
  listeners:
  - {name: internal, port: 9092, type: internal}
