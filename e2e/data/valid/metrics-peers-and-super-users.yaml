# Closed metrics ports, and a super user that may be a KafkaUser.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: closed-metrics}
spec:
  authorization: {type: simple, superUsers: [admin], allowSuperUserResources: true}
  networkPolicy:
    metricsPeers: [{namespaceSelector: {matchLabels: {team: monitoring}}}, {ipBlock: {cidr: 192.0.2.0/24}}]
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
