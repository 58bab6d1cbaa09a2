# refused: spec.userName: ANONYMOUS for all unauthenticated clients
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  userName: ANONYMOUS
