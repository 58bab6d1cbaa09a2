# refused: spec.authorization.acls[0].operations[0]: Unsupported value
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: a}, operations: [read]}
