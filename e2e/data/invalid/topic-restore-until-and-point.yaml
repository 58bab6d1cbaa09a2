# refused: spec.restore.until: the time chooses
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  restore: {point: good, until: "2027-01-31T12:00:00Z"}
