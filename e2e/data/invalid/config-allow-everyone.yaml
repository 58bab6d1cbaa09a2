# stalled: spec.config[allow.everyone.if.no.acl.found]: this key is set by Ottla
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  authorization: {type: simple}
  config: {allow.everyone.if.no.acl.found: "true"}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
