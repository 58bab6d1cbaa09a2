# refused: spec.workers.maxBytesPerSecond: use at least 1Ki
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
  workers: {maxBytesPerSecond: 1k}
