apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: tickets}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal, authentication: {type: kerberos, realm: EXAMPLE.COM, keytab: {secretName: keytab, key: krb5.keytab}, serviceName: broker, principalToLocalRules: ["RULE:[1:$1@$0](.*@AD.COM)s/@.*///L", DEFAULT]}}
  delegationTokens: {enabled: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: tickets}
spec:
  source:
    bootstrapServers: kafka.example.com:9092
    authentication: {type: kerberos, principal: mirror@EXAMPLE.COM, keytab: {name: mirror, key: keytab}, kdcs: [kdc, "10.0.0.1:88", "[fd00::1]", "[fd00::2]:88"], serviceRealm: DATA.EXAMPLE.COM, serviceKdcs: [dc], serviceName: broker}
  target: {cluster: tickets}
  mode: OffsetPreserving
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: tickets}
spec:
  cluster: tickets
  userName: HOST$
  authorization:
    type: simple
    acls:
    - {resource: {type: user, name: "User:alice"}, operations: [CreateTokens, DescribeTokens]}
    - {resource: {type: delegationToken, name: "*"}, operations: [Describe]}
