# refused: spec.schema: Required value
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  cluster: demo
