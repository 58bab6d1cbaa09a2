# refused: spec.source.clusterNamespace: it is the namespace of a KafkaCluster
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {bootstrapServers: "kafka:9092", clusterNamespace: prod}
  target: {cluster: standby}
  mode: OffsetPreserving
