# refused: spec.authentication.type: Unsupported value
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authentication: {type: kerberos}
