# refused: ottla.dev/v1: no matches for kind "KafkaCluster"
apiVersion: ottla.dev/v1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
