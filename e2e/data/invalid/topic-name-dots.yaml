# refused: spec.topicName: not '.' or '..' alone
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  topicName: ..
