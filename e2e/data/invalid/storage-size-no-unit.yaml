# refused: spec.pools[0].storage.size: is the unit missing, as in 10Gi?
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10}}
  listeners:
  - {name: internal, port: 9092, type: internal}
