# refused: spec.schemaRegistry.url: use one URL
apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: legacy}
spec:
  bootstrapServers: kafka.example.com:9092
  mode: Observe
  schemaRegistry: {url: "https://ottla:password@registry.example.com"}
