apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: groups}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - name: oauth
    port: 9092
    type: internal
    authentication:
      type: oauth
      jwksUrl: https://id.example.com/keys
      issuer: https://id.example.com
      audience: kafka
      userNameClaim: preferred_username
      fallbackUserNameClaim: client_id
      fallbackUserNamePrefix: client-
      groupsClaim: ["https://example.com/claims", groups]
      tokenType: Bearer
      requiredClaims:
      - {claim: [realm_access, roles], values: [kafka, "Kafka Admins"]}
      - {claim: [email]}
  authorization: {type: simple}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: payments-oncall}
spec:
  cluster: groups
  principalType: Group
  userName: /paiements/équipe de garde
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: payments}, operations: [Read]}
