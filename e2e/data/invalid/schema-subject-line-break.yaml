# refused: spec.subject: a subject has no control characters
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  cluster: demo
  schema: '"int"'
  subject: "orders\n"
