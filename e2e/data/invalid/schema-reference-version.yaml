# refused: spec.references[0].version: should be greater than or equal to 1
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  cluster: demo
  schema: '"int"'
  references: [{name: a, subject: a, version: -1}]
