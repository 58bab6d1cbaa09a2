# refused: spec.source.authentication: the type aws-iam takes accessKeyId and secretAccessKey
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9098
    tls: {}
    authentication: {type: aws-iam, roleArn: "arn:aws:iam::111122223333:role/mirror"}
  target: {cluster: demo}
  mode: OffsetPreserving
