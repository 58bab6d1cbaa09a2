# refused: spec.source.authentication.region: use the name of one region
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9098
    tls: {}
    authentication: {type: aws-iam, accessKeyId: {name: aws, key: id}, secretAccessKey: {name: aws, key: secret}, region: example.com/eu-west-1}
  target: {cluster: demo}
  mode: OffsetPreserving
