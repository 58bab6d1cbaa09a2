# refused: spec.cluster: Required value
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  authentication: {type: tls}
