# refused: spec.source.authentication: the type kerberos takes principal, keytab and kdcs
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9092
    authentication: {type: kerberos, principal: mirror@EXAMPLE.COM, keytab: {name: mirror, key: keytab}}
  target: {cluster: demo}
  mode: OffsetPreserving
