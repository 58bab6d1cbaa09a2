# refused: spec.listeners[0].authentication.ca: ca applies only to the types oauth and tls
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal, authentication: {type: plain, ca: {secretName: ca}}}
