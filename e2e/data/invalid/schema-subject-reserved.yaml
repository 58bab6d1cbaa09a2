# refused: spec.subject: the schema registry reserves this name
apiVersion: ottla.dev/v1alpha1
kind: KafkaSchema
metadata: {name: orders-value}
spec:
  cluster: demo
  schema: '"int"'
  subject: __GLOBAL
