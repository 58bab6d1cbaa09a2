# refused: spec.authentication.password.valueFrom.secretKeyRef.name: use the name of a Secret in this namespace
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authentication:
    type: scram-sha-512
    password: {valueFrom: {secretKeyRef: {name: kafka/admin, key: password}}}
