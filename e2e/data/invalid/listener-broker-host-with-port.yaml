# refused: spec.listeners[1].brokers[0].host: use a lower-case DNS name or an IP address, without a port
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: external, port: 9094, type: nodeport, allowAnonymous: true, brokers: [{nodeId: 0, host: "k.example.com:9094"}]}
