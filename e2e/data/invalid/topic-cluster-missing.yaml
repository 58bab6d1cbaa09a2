# refused: spec.cluster: Required value
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  partitions: 3
