# refused: spec.replicas: should be greater than or equal to 1
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  replicas: 0
