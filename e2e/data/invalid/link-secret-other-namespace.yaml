# refused: spec.source.tls.ca.name: use the name of a Secret in this namespace
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {bootstrapServers: "kafka:9092", tls: {ca: {name: other/ca, key: ca.crt}}}
  target: {cluster: standby}
  mode: OffsetPreserving
