# refused: metadata.name: the common name of a certificate has at most 64 characters
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa}
spec:
  cluster: demo
  authentication: {type: tls}
