# refused: spec.restore.topic: an internal topic
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  restore: {topic: __consumer_offsets}
