# refused: spec.authentication.password: only scram-sha-512 and scram-sha-256 have a password
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authentication:
    type: tls
    password: {valueFrom: {secretKeyRef: {name: given, key: password}}}
