# refused: spec.source.bootstrapServers: use host:port
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {bootstrapServers: "a:9092,b"}
  target: {cluster: standby}
  mode: OffsetPreserving
