# stalled: spec.secrets[0]: this is not the name of an object
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  secrets: [../etc]
