# refused: spec.topicPolicies[0].config[0]: this entry limits nothing
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  topicPolicies: [{name: shop, config: [{name: retention.ms}]}]
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
