# refused: metadata.name: the name is a label of the workers
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: llllllllllllllllllllllllllllllllllllllllllllllllllllllllllllllll}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
