# refused: spec.listeners[0].authentication.account: set it only for type kerberos, to an account's name
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal, authentication: {type: kerberos, realm: EXAMPLE.COM, keytab: {secretName: keytab}, account: svc@EXAMPLE.COM}}
