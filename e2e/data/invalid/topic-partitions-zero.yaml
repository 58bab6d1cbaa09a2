# refused: spec.partitions: should be greater than or equal to 1
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  partitions: 0
