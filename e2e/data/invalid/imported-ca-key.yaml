# refused: spec.certificateAuthorities.listener.privateKey.key: this is not a key of a Secret
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  certificateAuthorities: {listener: {ca: {secretName: old}, privateKey: {secretName: old, key: a/b}}}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
