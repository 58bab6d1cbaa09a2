# stalled: spec.config[config.providers.f.class]: set config.providers.f.param.allowed.paths
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata: {name: cdc}
spec:
  cluster: demo
  config: {config.providers.f.class: org.apache.kafka.common.config.provider.FileConfigProvider}
