# The settings of listeners that need node spec version 3, and the TLS keys that spec.config accepts.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: strict}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 3, storage: {size: 10Gi}}
  listeners:
  - {name: older, port: 9093, type: internal, tls: true, minTlsVersion: TLSv1.2}
  - {name: newer, port: 9094, type: internal, tls: true, minTlsVersion: TLSv1.3}
  - name: oauth
    port: 9095
    type: internal
    authentication: {type: oauth, jwksUrl: "https://id.example.com/keys", issuer: id, allowUnverifiedAudience: true}
  config:
    ssl.enabled.protocols: TLSv1.2,TLSv1.3
    ssl.cipher.suites: TLS_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
