# refused: spec.userName: write the group's name as tokens have it
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  principalType: Group
  userName: "a\nb"
