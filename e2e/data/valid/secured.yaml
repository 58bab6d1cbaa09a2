# Every security field of a cluster.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: secured}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 10Gi}}
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: scram256, port: 9094, type: internal, authentication: {type: scram-sha-256}}
  - name: plain
    port: 9095
    type: internal
    tls: true
    certificate: {secretName: kafka.example.com}
    authentication: {type: plain}
  - name: mutual
    port: 9096
    type: nodeport
    tls: true
    certificate: {alternativeNames: ["*.example.com", 192.0.2.1, "2001:db8::1"]}
    authentication: {type: tls, ca: {secretName: partners, key: bundle.pem}}
  - name: oauth
    port: 9097
    type: internal
    tls: true
    certificate:
      issuerRef: {name: company, kind: ClusterIssuer, group: cert-manager.io}
    authentication:
      type: oauth
      jwksUrl: https://id.example.com:8443/realms/main/certs?v=1
      issuer: https://id.example.com/realms/main
      audience: kafka
      userNameClaim: preferred_username
      ca: {secretName: company-ca}
      signIn: {clientId: ottla, scopes: [offline_access]}
  authorization:
    type: simple
    superUsers: [admin, "User:CN=ops, O=Example", Zoë]
    enforce: false
  certificateAuthorities: {overlap: 168h}
  mirrorNamespaces:
  - {namespace: dr, prefixes: [shop.], access: [Read, Fence]}
  - {namespace: backup, prefixes: [""], access: [Read, Write]}
  userNamespaces:
  - {namespace: shop, prefixes: [shop., shop-]}
  config: {sasl.oauthbearer.clock.skew.seconds: 10, connections.max.reauth.ms: 3600000}
