# refused: spec.source.tls: the type aws-iam needs TLS
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9098
    authentication: {type: aws-iam, accessKeyId: {name: aws, key: id}, secretAccessKey: {name: aws, key: secret}}
  target: {cluster: demo}
  mode: OffsetPreserving
