# refused: spec.subject: only a subject in a context
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  cluster: demo
  schema: '"int"'
  subject: ":.staging:"
