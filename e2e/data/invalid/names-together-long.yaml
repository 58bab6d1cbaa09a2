# refused: spec.pools: more than 51 characters together
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders-of-the-shop-in-the-north}
spec:
  pools:
  - {name: brokers-with-fast-disks, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
