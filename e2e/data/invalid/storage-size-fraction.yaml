# refused: spec.pools[0].storage.size: must be of type integer,string
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 1.5}}
  listeners:
  - {name: internal, port: 9092, type: internal}
