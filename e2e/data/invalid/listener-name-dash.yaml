# refused: spec.listeners[0].name: use lower-case letters and digits, starting with a letter
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: in-side, port: 9092, type: internal}
