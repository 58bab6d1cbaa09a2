# refused: spec.mirrorMaker2.targetAlias: the two clusters need different aliases
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: MirrorMaker2
  mirrorMaker2: {sourceAlias: a, targetAlias: a}
