# refused: spec.pools[0].nodeSelector: move it to template.spec.nodeSelector
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}, nodeSelector: {a: b}}
  listeners:
  - {name: internal, port: 9092, type: internal}
