# refused: spec.restore.supersedes: use a topic ID
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  restore: {supersedes: orders}
