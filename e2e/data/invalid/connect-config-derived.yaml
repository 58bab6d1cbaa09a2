# stalled: spec.config[producer.sasl.jaas.config]: use spec.cluster and spec.user
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  config: {producer.sasl.jaas.config: x}
