# stalled: spec.config[super.users]: this key is set by Ottla: use spec.authorization.superUsers
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  authorization: {type: simple}
  config: {super.users: "User:ANONYMOUS"}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
