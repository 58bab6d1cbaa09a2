# refused: spec.authentication: the type aws-iam takes accessKeyId and secretAccessKey
apiVersion: ottla.dev/v1alpha1
kind: KafkaExternalCluster
metadata: {name: msk}
spec:
  bootstrapServers: kafka.example.com:9098
  mode: Observe
  tls: {}
  authentication: {type: aws-iam}
