# refused: metadata.name: lower
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: Orders}
spec:
  cluster: demo
  partitions: 3
