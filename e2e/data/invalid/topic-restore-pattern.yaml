# refused: spec.restore.topic: use one exact
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  restore: {topic: "orders*"}
