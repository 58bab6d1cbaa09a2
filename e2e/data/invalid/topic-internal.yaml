# refused: spec.topicName: this is an internal topic of Kafka: use another name
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  topicName: __consumer_offsets
