# refused: spec.listeners[1].gateway.parentRefs: each TCPRoute attaches to
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - {name: external, port: 9094, type: gateway, allowAnonymous: true, advertised: {host: k.example.com, basePort: 9100}, gateway: {routeKind: TCPRoute, parentRefs: [{name: g, sectionName: s}]}}
