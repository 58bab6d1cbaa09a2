# refused: spec.schemaRegistry.ingress.host: without a scheme or a port
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: mutual, port: 9093, type: internal, tls: true, authentication: {type: tls}}
  schemaRegistry: {enabled: true, ingress: {host: "https://schemas.example.com"}}
