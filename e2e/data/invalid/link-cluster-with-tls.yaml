# refused: spec.source: the operator provides the credentials
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main, tls: {}}
  target: {cluster: standby}
  mode: OffsetPreserving
