# refused: spec.restore.until: use a time in UTC
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  restore: {until: "2027-01-31T12:00:00.1234567890Z"}
