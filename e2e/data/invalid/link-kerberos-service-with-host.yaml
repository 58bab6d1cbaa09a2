# refused: spec.source.authentication.serviceName: use only the first part
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: demo}
spec:
  source:
    bootstrapServers: kafka.example.com:9092
    authentication: {type: kerberos, principal: mirror@EXAMPLE.COM, keytab: {name: mirror, key: keytab}, kdcs: [kdc], serviceName: kafka/host}
  target: {cluster: demo}
  mode: OffsetPreserving
