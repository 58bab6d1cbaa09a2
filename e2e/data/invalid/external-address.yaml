# refused: spec.bootstrapServers: use host:port
apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: legacy}
spec:
  bootstrapServers: kafka.example.com
  mode: Observe
