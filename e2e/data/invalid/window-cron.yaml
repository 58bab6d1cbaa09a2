# refused: spec.changes.windows[0].cron: use five fields, as in '0 2 * * sat' for every Saturday at 02:00
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  changes: {windows: [{cron: 2 o'clock sat, duration: 4h}]}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
