# refused: spec.source.authentication: the type tls takes certificate and key
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {bootstrapServers: "kafka:9092", tls: {}, authentication: {type: tls, certificate: {name: login, key: a}}}
  target: {cluster: standby}
  mode: OffsetPreserving
