# refused: spec.source.authentication: accessKeyId, secretAccessKey, sessionToken, region and roleArn apply only
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9098
    tls: {}
    authentication: {type: plain, username: a, password: {name: a, key: a}, region: eu-west-1}
  target: {cluster: demo}
  mode: OffsetPreserving
