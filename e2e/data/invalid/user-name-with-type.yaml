# refused: spec.userName: use printable ASCII characters
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  userName: "User:app"
