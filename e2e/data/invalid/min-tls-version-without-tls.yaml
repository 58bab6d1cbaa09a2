# refused: spec.listeners[0].minTlsVersion: a minimum version applies only with TLS
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal, minTlsVersion: TLSv1.3}
