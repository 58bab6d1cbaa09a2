# refused: spec.userNamespaces[0].prefixes: a prefix is literal text
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  userNamespaces: [{namespace: shop, prefixes: ["shop.*"]}]
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
