# refused: spec.listeners[0].authentication.ca.secretName: this is not the name of a Secret
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal, tls: true, authentication: {type: tls, ca: {secretName: CA}}}
