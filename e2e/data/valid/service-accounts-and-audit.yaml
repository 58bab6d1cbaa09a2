apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: other-issuer}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: pods, port: 9092, type: internal, tls: true, authentication: {type: service-account, audience: kafka, issuer: 'https://other.example', jwksUrl: 'https://other.example/keys', ca: {secretName: ca}}}
  authorization: {type: simple}
  audit: {events: [], excludePrincipals: ['User:CN=Jane Doe,O=Example', 'User:system:serviceaccount:store:web']}
