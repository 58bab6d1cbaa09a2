# refused: spec.listeners[1].advertised: the types gateway and ingress need the hosts of the brokers
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: external, port: 9094, type: ingress, allowAnonymous: true, tls: true, bootstrap: {host: k.example.com}}
