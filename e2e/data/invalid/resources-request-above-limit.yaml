# refused: spec.pools[0].resources.requests: a request is larger than its limit
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}, resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}}
  listeners:
  - {name: internal, port: 9092, type: internal}
