# refused: spec.tls: a client certificate needs TLS
apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: legacy}
spec:
  bootstrapServers: kafka.example.com:9092
  mode: Observe
  authentication: {type: tls, certificate: {name: login, key: tls.crt}, key: {name: login, key: tls.key}}
