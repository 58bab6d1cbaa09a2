# refused: spec.adopt: must be of type boolean
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec:
  cluster: demo
  adopt: "yes"
