# refused: spec.userName: in a common name
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  userName: "app,O=shop"
  authentication: {type: tls-external}
