# refused: spec.source.authentication: SCRAM and PLAIN take username and password
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {bootstrapServers: "kafka:9092", authentication: {type: plain, username: a}}
  target: {cluster: standby}
  mode: OffsetPreserving
