# Three nodes in different zones, which restart only in a maintenance window.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kafka-production
resources: [../base]
patches:
- target: {kind: KafkaCluster, name: main}
  patch: |
    - {op: test, path: /spec/pools/0/name, value: nodes}
    - {op: replace, path: /spec/pools/0/storage/size, value: 500Gi}
    - {op: replace, path: /spec/config/num.partitions, value: 12}
    - {op: add, path: /spec/rack, value: {topologyKey: topology.kubernetes.io/zone}}
    - {op: add, path: /spec/changes, value: {windows: [{cron: "0 2 * * 6", duration: 4h}]}}
- target: {kind: KafkaTopic, name: orders}
  patch: |
    - {op: replace, path: /spec/config/retention.ms, value: 2592000000}
