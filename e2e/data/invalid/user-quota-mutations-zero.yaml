# refused: spec.quotas.controllerMutationRate: use a rate above 0
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  quotas: {controllerMutationRate: 0}
