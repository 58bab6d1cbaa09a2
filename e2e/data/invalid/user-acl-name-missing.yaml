# refused: spec.authorization.acls[0].resource.name: set a name, a prefix
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authorization:
    type: simple
    acls:
    - {resource: {type: topic}, operations: [Read]}
