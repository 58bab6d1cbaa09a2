# refused: spec.networkPolicy.metricsPeers[0]: set either ipBlock, or podSelector
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  networkPolicy: {metricsPeers: [{}]}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
