# refused: spec.source: set exactly one of cluster and bootstrapServers
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {bootstrapServers: "kafka:9092", cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
