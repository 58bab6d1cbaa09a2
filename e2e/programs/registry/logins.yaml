# A listener for each way to log in, for test_logins.py. Each user may write to the topic of its name.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: logins}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: outside, port: 9094, type: nodeport, tls: true, authentication: {type: scram-sha-256}}
  - {name: mutual, port: 9095, type: internal, tls: true, authentication: {type: tls}}
  - name: oauth
    port: 9096
    type: internal
    tls: true
    authentication: {type: oauth, jwksUrl: JWKS_URL, issuer: "https://issuer.example.com", audience: kafka}
  authorization: {type: simple}
  schemaRegistry: {enabled: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: inside}
spec:
  cluster: logins
  authentication: {type: scram-sha-512}
  authorization: {type: simple, acls: [{resource: {type: topic, name: inside}, operations: [Write]}]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: outside}
spec:
  cluster: logins
  authentication: {type: scram-sha-256}
  authorization: {type: simple, acls: [{resource: {type: topic, name: outside}, operations: [Write]}]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: certified}
spec:
  cluster: logins
  authentication: {type: tls}
  authorization: {type: simple, acls: [{resource: {type: topic, name: certified}, operations: [Write]}]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: refused}
spec:
  cluster: logins
  authentication: {type: tls}
  authorization: {type: simple, acls: [{resource: {type: topic, name: refused}, operations: [Write]}]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: bearer}
spec:
  cluster: logins
  authorization: {type: simple, acls: [{resource: {type: topic, name: bearer}, operations: [Write]}]}
