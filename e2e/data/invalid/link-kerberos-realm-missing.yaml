# refused: spec.source.authentication.principal: add the realm
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9092
    authentication: {type: kerberos, principal: mirror, keytab: {name: mirror, key: keytab}, kdcs: [kdc]}
  target: {cluster: demo}
  mode: OffsetPreserving
