# refused: spec.template.secret.metadata.labels: the labels under ottla.dev/
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  template: {secret: {metadata: {labels: {ottla.dev/cluster: demo}}}}
