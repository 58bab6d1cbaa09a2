# refused: spec.listeners[0].port: ports 9090, 9091, 9404 and 9405 are reserved by Ottla
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9090, type: internal}
