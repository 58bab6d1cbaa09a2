# refused: spec.bootstrapServices[0].name: this is not the name of a Service
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  bootstrapServices: [{name: shop-kafka-bootstrap.kafka.svc}]
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
