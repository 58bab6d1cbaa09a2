# refused: spec.source.tls: a client certificate needs TLS
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {bootstrapServers: "kafka:9092", authentication: {type: tls, certificate: {name: login, key: a}, key: {name: login, key: a}}}
  target: {cluster: standby}
  mode: OffsetPreserving
