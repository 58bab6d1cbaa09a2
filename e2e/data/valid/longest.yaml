# Names at their longest: a pod of this cluster has 63 characters in its name when the node's id has ten digits.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: orders-of-the-shop-in-the-north-of-towns}
spec:
  pools:
  - {name: controllers, roles: [broker, controller], replicas: 1, storage: {size: 64Mi}}
  listeners:
  - {name: insideofall, port: 65535, type: internal}
