# refused: spec.pools: the KRaft quorum needs 1, 3 or 5 nodes with the controller role
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 2, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
