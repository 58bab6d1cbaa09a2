# refused: spec.principalType: a group has only ACLs
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  principalType: Group
  authentication: {type: scram-sha-512}
