# refused: spec.changes.windows[0].duration: use at least ten minutes, as in 90m or 4h
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  changes: {windows: [{cron: 0 2 * * sat, duration: 4 h}]}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
