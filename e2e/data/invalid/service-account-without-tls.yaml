# refused: spec.listeners[0].tls: set tls: true
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: pods, port: 9092, type: internal, tls: false, authentication: {type: service-account}}
  authorization: {type: simple}
