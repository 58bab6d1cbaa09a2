apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  authorization:
    type: simple
    acls:
    - {resource: {type: topic, name: a}, operations: [Read], host: 10.0.0.0/8}
    - {resource: {type: topic, name: a}, operations: [Read], host: "2001:db8::1/32", type: deny}
