# refused: spec.pools[0].template.pod: move labels and annotations to template.metadata
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}, template: {pod: {metadata: {labels: {a: b}}}}}
  listeners:
  - {name: internal, port: 9092, type: internal}
