# refused: spec.mirrorMaker2: the aliases and the separator become parts of topic names
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: MirrorMaker2
  mirrorMaker2: {sourceAlias: "a b"}
