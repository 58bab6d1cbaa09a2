# refused: metadata.name: the name is part of the workers
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: a.b}
spec:
  cluster: demo
  replicas: 1
