# A cluster with TLS, authentication and ACLs, and two users that have only the rights they declare.
#
# Run it locally:
#   ottla example secure > cluster.yaml
#   ottla up -f cluster.yaml
# Then, in a second terminal:
#   echo hello | ottla produce payments --command-config .ottla/secure/users/shop/client.properties
#   ottla consume payments --from-beginning --command-config .ottla/secure/users/audit/client.properties
#
# Run it on Kubernetes, with the operator installed:
#   ottla example secure | kubectl apply -f -
# Each user gets a Secret of its name. Mount it, and give its client.properties to your client.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: secure
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 1
    storage: {size: 10Gi}
  listeners:                          # their certificates come from the cluster's own CA
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  - {name: mutual, port: 9094, type: internal, tls: true, authentication: {type: tls}}
  authorization: {type: simple}       # a request that no ACL allows is denied
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: payments
spec:
  cluster: secure
  partitions: 3
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata:
  name: shop
spec:
  cluster: secure
  authentication: {type: scram-sha-512}         # with a generated password
  authorization:
    type: simple
    acls:
    - resource: {type: topic, name: payments}
      operations: [Read, Write]
    - resource: {type: group, name: shop., patternType: prefix}
      operations: [Read]
  quotas:
    producerByteRate: 10485760                  # 10 MiB per second on each broker
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata:
  name: audit
spec:
  cluster: secure
  authentication: {type: tls}                   # with a client certificate, as User:CN=audit
  authorization:
    type: simple
    acls:
    - resource: {type: topic, name: payments}
      operations: [Read]
    - resource: {type: group, name: audit}
      operations: [Read]
