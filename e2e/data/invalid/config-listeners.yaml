# stalled: spec.config[advertised.listeners]: this key is set by Ottla: use spec.listeners
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  config: {advertised.listeners: "PLAINTEXT://kafka.example.com:9092"}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
