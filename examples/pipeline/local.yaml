# The cluster of run.sh: one broker, without security. Its topics are those of kubernetes/topics.yaml.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: wiki}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
