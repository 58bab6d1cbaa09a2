# refused: spec.schemaRegistry: set username and password together
apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: legacy}
spec:
  bootstrapServers: kafka.example.com:9092
  mode: Observe
  schemaRegistry: {url: "https://registry.example.com", username: ottla}
