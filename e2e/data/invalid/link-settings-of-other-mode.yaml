# refused: spec.mirrorMaker2: these settings have no effect
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
  mirrorMaker2: {naming: Identity}
