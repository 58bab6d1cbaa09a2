# refused: spec.authorization.superUsers: write one user in each entry
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  authorization: {type: simple, superUsers: ["admin;User:ANONYMOUS"]}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
