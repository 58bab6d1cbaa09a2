# stalled: spec.config[tasks.max]: use spec.tasksMax
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata: {name: cdc}
spec:
  connect: cdc
  class: FileStreamSink
  config: {tasks.max: 2}
