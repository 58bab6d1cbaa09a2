# refused: spec.authentication.validityDays: only the type tls has validityDays
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authentication: {type: scram-sha-512, validityDays: 10, renewalDays: 5}
