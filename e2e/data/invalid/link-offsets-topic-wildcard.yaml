# refused: spec.mirrorMaker2.takeOver.offsetsTopic: use a topic's name
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: MirrorMaker2
  mirrorMaker2: {takeOver: {offsetsTopic: "*"}}
