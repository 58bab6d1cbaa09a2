# refused: spec.tls: the type aws-iam needs TLS
apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: msk}
spec:
  bootstrapServers: kafka.example.com:9098
  mode: Observe
  authentication: {type: aws-iam, accessKeyId: {name: aws, key: id}, secretAccessKey: {name: aws, key: secret}}
