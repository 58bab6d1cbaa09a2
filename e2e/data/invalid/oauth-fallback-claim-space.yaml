# refused: spec.listeners[0].authentication.fallbackUserNameClaim: use printable ASCII
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal, authentication: {type: oauth, jwksUrl: "https://id.example.com/keys", issuer: id, audience: kafka, fallbackUserNameClaim: "client id"}}
