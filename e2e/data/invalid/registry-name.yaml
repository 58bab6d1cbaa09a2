# refused: spec.schemaRegistry.alternativeNames: use lower-case DNS names
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: mutual, port: 9093, type: internal, tls: true, authentication: {type: tls}}
  schemaRegistry: {enabled: true, alternativeNames: ["schemas.example.com:443"]}
