# refused: spec.authorization.acls[0].resource.name: there is only one cluster
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authorization:
    type: simple
    acls:
    - {resource: {type: cluster, name: demo}, operations: [Describe]}
