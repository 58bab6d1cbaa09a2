# refused: spec.mode: Required value
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
