# refused: spec.audit.excludePrincipals: one principal with its type
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: pods, port: 9092, type: internal, tls: true, authentication: {type: service-account}}
  authorization: {type: simple}
  audit: {excludePrincipals: ['User:a;User:b']}
