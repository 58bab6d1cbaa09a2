# refused: spec.pools[0].priorityClassName: move it to template.spec.priorityClassName
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}, priorityClassName: a}
  listeners:
  - {name: internal, port: 9092, type: internal}
