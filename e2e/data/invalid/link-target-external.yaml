# refused: spec.target.bootstrapServers: mode OffsetPreserving writes only to a KafkaCluster
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {bootstrapServers: "kafka:9092"}
  mode: OffsetPreserving
