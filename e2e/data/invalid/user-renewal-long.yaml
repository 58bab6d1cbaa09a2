# refused: spec.authentication.renewalDays: make renewalDays the smaller
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authentication: {type: tls, validityDays: 10, renewalDays: 10}
