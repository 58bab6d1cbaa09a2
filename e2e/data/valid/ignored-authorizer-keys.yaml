# Without spec.authorization, these keys are accepted and have no effect.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: ignored-keys}
spec:
  config: {super.users: "User:admin", allow.everyone.if.no.acl.found: "true", authorizer.class.name: ""}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
