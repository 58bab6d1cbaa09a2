# refused: spec.userNamespaces[0].maxQuotas.controllerMutationRate: use a rate above 0
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  userNamespaces: [{namespace: shop, prefixes: [shop.], maxQuotas: {controllerMutationRate: 0}}]
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
