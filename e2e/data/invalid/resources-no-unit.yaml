# refused: spec.pools[0].resources.requests: is the unit missing, as in 1Gi?
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}, resources: {requests: {memory: 512}}}
  listeners:
  - {name: internal, port: 9092, type: internal}
