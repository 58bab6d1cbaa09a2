# refused: spec.listeners[1].advertised: a shared load balancer and TCPRoutes need a port for each broker
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: external, port: 9094, type: loadbalancer, allowAnonymous: true, service: {shared: true}}
