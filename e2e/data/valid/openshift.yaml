apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi, autoReplace: {}}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  - name: external
    port: 9094
    type: route
    tls: true
    allowAnonymous: true
    route: {labels: {shard: kafka}}
    certificate:
      issuerRef: {name: vault}
      commonName: kafka.example.com
      subject: {organizations: [Example], countries: [CZ]}
