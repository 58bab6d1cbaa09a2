# refused: spec.source.authentication.serviceRealm: use the name of one realm
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9092
    authentication: {type: kerberos, principal: mirror@EXAMPLE.COM, keytab: {name: mirror, key: keytab}, kdcs: [kdc], serviceRealm: kafka@DATA.COM, serviceKdcs: [kdc]}
  target: {cluster: demo}
  mode: OffsetPreserving
