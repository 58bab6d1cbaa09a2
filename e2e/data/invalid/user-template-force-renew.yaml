# refused: spec.template.secret.metadata.annotations: the operator uses strimzi.io/force-renew
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  template: {secret: {metadata: {annotations: {strimzi.io/force-renew: "true"}}}}
