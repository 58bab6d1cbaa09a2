# refused: spec.listener: only SCRAM, tls and service-account users have
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  listener: apps
