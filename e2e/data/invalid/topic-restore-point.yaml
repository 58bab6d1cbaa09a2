# refused: spec.restore.point: use latest
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  restore: {point: "2027-01-31 12:00"}
