# refused: spec.topicPolicies[0].partitions.min: min is above max
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  topicPolicies: [{name: shop, partitions: {min: 6, max: 3}}]
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
