# refused: spec.replaces: use the topic ID
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  replaces: orders
