# refused: spec.listeners[1].tls: Ingresses and TLSRoutes route by the TLS server name
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: external, port: 9094, type: ingress, allowAnonymous: true, bootstrap: {host: k.example.com}, advertised: {host: "k-{nodeId}.example.com"}}
