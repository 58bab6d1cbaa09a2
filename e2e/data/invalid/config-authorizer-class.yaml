# stalled: spec.config[authorizer.class.name]: this key is set by Ottla: use spec.authorization
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  config: {authorizer.class.name: org.apache.kafka.metadata.authorizer.StandardAuthorizer}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
