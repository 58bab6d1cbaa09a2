# refused: spec.pools[0].resources.limits: use quantities, as in {cpu: 500m, memory: 2Gi}
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}, resources: {limits: {memory: 2GB}}}
  listeners:
  - {name: internal, port: 9092, type: internal}
