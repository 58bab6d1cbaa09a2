# refused: spec.pools[0].storage: must be of type object
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: 10Gi}
  listeners:
  - {name: internal, port: 9092, type: internal}
