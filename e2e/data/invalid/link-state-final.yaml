# refused: spec.state: Promoted and FailedOver need mode OffsetPreserving
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: MirrorMaker2
  state: FailedOver
