# refused: spec.source: source and target are the same cluster
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: main}
  mode: OffsetPreserving
