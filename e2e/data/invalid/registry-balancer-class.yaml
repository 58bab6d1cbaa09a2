# refused: spec.schemaRegistry.service.type: need the type LoadBalancer
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: mutual, port: 9093, type: internal, tls: true, authentication: {type: tls}}
  schemaRegistry: {enabled: true, service: {type: NodePort, loadBalancerClass: metal}}
