# refused: spec.source.clusterNamespace: use the name of one namespace
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main, clusterNamespace: a/b}
  target: {cluster: standby}
  mode: OffsetPreserving
