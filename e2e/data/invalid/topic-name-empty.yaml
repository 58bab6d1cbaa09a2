# refused: spec.topicName: should be at least 1 chars long
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  topicName: ""
