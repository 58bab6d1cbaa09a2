# refused: spec.config.retention: must have at most 0
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  config: {retention: {ms: 1000}}
