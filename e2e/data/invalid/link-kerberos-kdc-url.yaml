# refused: spec.source.authentication.kdcs: write one host or host:port
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9092
    authentication: {type: kerberos, principal: mirror@EXAMPLE.COM, keytab: {name: mirror, key: keytab}, kdcs: ["tcp://kdc:88"]}
  target: {cluster: demo}
  mode: OffsetPreserving
