# refused: spec.userNamespaces[0].namespace: use the name of one namespace
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  userNamespaces: [{namespace: "*", prefixes: [shop.]}]
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
