# refused: spec.quotas.producerByteRate: should be greater than or equal to 1
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata: {name: app}
spec:
  cluster: demo
  quotas: {producerByteRate: 0}
