# refused: spec.authentication.password.valueFrom.secretKeyRef.name: keep the password in another Secret
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authentication:
    type: scram-sha-512
    password: {valueFrom: {secretKeyRef: {name: app, key: password}}}
