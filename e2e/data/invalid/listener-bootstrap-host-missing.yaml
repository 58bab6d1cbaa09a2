# refused: spec.listeners[1].bootstrap: Ingresses and TLSRoutes need a host name for bootstrapping
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: external, port: 9094, type: gateway, allowAnonymous: true, tls: true, gateway: {parentRefs: [{name: g}]}, advertised: {host: "k-{nodeId}.example.com"}}
