# A Kerberos listener, delegation tokens, and the rights of Alice_Smith@EXAMPLE.COM.
# The brokers need a keytab with the principals in status.listeners[].servicePrincipals:
#   kubectl create secret generic kafka-keytab --from-file=keytab=kafka.keytab
# For `ottla up`, add that Secret to this file: the same command prints it with --dry-run=client -o yaml.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: kerberos}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - name: clients
    port: 9092
    type: internal
    tls: true
    authentication: {type: kerberos, realm: EXAMPLE.COM, keytab: {secretName: kafka-keytab}}
  authorization: {type: simple}
  delegationTokens: {}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata: {name: orders}
spec: {cluster: kerberos, partitions: 3}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: alice}
spec:
  cluster: kerberos
  userName: Alice_Smith
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: orders}, operations: [Read, Write]}
    - {resource: {type: group, name: alice}, operations: [Read]}
  quotas: {producerByteRate: 1048576}
