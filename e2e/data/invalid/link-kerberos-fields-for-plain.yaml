# refused: spec.source.authentication: principal, keytab, serviceName and kdcs apply only
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9092
    authentication: {type: plain, username: a, password: {name: a, key: a}, kdcs: [kdc]}
  target: {cluster: demo}
  mode: OffsetPreserving
