# refused: spec.authorization.acls[0].host: use one IP address
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: a}, operations: [Read], host: 10.0.0.0/33}
