# refused: spec.authorization.superUsers: ANONYMOUS and * cannot be super users
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  authorization: {type: simple, superUsers: ["User:ANONYMOUS"]}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
