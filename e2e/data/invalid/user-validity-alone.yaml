# refused: spec.authentication.renewalDays: set both validityDays and renewalDays
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authentication: {type: tls, validityDays: 10}
