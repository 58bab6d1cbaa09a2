# refused: spec.config.auto.create.topics.enable: put booleans, decimals and comma-separated lists in quotes
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  config: {auto.create.topics.enable: false}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
