# stalled: spec.config.ssl.client.auth: ssl.* and sasl.* keys would override the secured listeners
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  config: {ssl.client.auth: none}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal, tls: true}
