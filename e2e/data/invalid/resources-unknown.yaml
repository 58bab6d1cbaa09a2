# refused: spec.pools[0].resources.limits: only cpu and memory can be set
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}, resources: {limits: {gpu: 1}}}
  listeners:
  - {name: internal, port: 9092, type: internal}
