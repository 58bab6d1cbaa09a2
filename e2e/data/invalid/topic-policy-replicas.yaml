# refused: spec.topicPolicies[0].replicas.min: min is above max
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  topicPolicies: [{name: shop, replicas: {min: 3, max: 2}}]
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
