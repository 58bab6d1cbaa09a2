# refused: spec.source.authentication.roleArn: use the ARN of a role
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9098
    tls: {}
    authentication: {type: aws-iam, accessKeyId: {name: aws, key: id}, secretAccessKey: {name: aws, key: secret}, roleArn: mirror}
  target: {cluster: demo}
  mode: OffsetPreserving
