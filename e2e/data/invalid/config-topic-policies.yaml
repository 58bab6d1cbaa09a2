# stalled: spec.config[ottla.topic.policies]: this key is set by Ottla: use spec.topicPolicies
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  config: {ottla.topic.policies: "{}"}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
