# refused: spec.listeners[0].name: 'controller' and 'replication' are reserved for Ottla's own listeners
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: controller, port: 9092, type: internal}
