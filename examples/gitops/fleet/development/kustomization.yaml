# One node, whose volume is deleted with the cluster.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kafka-development
resources: [../base]
patches:
- target: {kind: KafkaCluster, name: main}
  patch: |
    - {op: test, path: /spec/pools/0/name, value: nodes}
    - {op: replace, path: /spec/pools/0/replicas, value: 1}
    - {op: replace, path: /spec/pools/0/storage/size, value: 1Gi}
    - {op: add, path: /spec/deletionPolicy, value: Delete}
    - {op: test, path: /spec/topicPolicies/0/name, value: baseline}
    - {op: remove, path: /spec/topicPolicies/0/replicas}
