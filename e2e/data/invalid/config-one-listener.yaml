# stalled: spec.config.listener.name.internal.max.connections: per-listener settings (listener.name.…) are not supported in this version of Ottla
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  config: {listener.name.internal.max.connections: 100}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
