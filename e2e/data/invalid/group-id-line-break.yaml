# refused: spec.groupId: a group id has no control characters
apiVersion: ottla.dev/v1alpha1
kind: KafkaGroup
metadata: {name: workers}
spec:
  cluster: demo
  groupId: "workers\n"
