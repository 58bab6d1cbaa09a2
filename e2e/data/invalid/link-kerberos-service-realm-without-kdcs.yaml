# refused: spec.source.authentication: set serviceRealm and serviceKdcs together
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9092
    authentication: {type: kerberos, principal: mirror@EXAMPLE.COM, keytab: {name: mirror, key: keytab}, kdcs: [kdc], serviceRealm: DATA.COM}
  target: {cluster: demo}
  mode: OffsetPreserving
