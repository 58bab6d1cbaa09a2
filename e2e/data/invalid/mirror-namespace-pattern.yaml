# refused: spec.mirrorNamespaces[0].prefixes: a prefix is literal text
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  mirrorNamespaces: [{namespace: shop, prefixes: ["shop.*"], access: [Read]}]
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
