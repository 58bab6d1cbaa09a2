# refused: spec.authorization.acls[0].resource.name: the name of a user resource is a principal
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: demo}
spec:
  cluster: demo
  userName: HOST$
  authorization:
    type: simple
    acls:
    - {resource: {type: user, name: "alice"}, operations: [CreateTokens, DescribeTokens]}
    - {resource: {type: delegationToken, name: "*"}, operations: [Describe]}
