# Three nodes, as in production, with smaller volumes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kafka-staging
resources: [../base]
patches:
- target: {kind: KafkaCluster, name: main}
  patch: |
    - {op: test, path: /spec/pools/0/name, value: nodes}
    - {op: replace, path: /spec/pools/0/storage/size, value: 50Gi}
