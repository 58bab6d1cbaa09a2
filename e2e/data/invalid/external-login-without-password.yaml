# refused: spec.authentication: SCRAM and PLAIN take username and password
apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: legacy}
spec:
  bootstrapServers: kafka.example.com:9092
  mode: Observe
  authentication: {type: scram-sha-512, username: ottla}
