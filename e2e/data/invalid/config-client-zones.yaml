# stalled: spec.config[ottla.client.zones]: this key is set by Ottla: use spec.rack.clientZones
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  config: {ottla.client.zones: a=10.0.0.0/8}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
