# refused: spec.listeners[0].allowAnonymous: a listener with authentication admits no anonymous clients
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal, allowAnonymous: true, authentication: {type: scram-sha-512}}
