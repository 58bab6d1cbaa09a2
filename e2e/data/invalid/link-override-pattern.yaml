# refused: spec.topics.overrides: an override names one topic
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: dr}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
  topics: {overrides: [{name: "orders.*", state: Promoted}]}
