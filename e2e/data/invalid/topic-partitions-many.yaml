# refused: spec.partitions: should be less than or equal to 100000
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  partitions: 1000000
