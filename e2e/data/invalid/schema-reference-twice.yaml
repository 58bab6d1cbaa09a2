# refused: spec.references[1]: Duplicate value
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  cluster: demo
  schema: '"int"'
  references: [{name: a, subject: a}, {name: a, subject: b}]
