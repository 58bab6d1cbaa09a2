# Pull requests against examples/gitops/fleet, for the stage `pull-requests`.
- title: a restart passes, and is shown
  change: |
    echo '    - {op: add, path: /spec/pools/0/resources, value: {limits: {memory: 1Gi}}}' >>staging/kustomization.yaml
  exit: 0
  line: [disruptive, kafka-staging/main, "3 pods of the pool nodes restart: resources changed"]

- title: a strategic merge patch drops a pool
  change: |
    cat >>staging/kustomization.yaml <<END
    - patch: |
        {apiVersion: ottla.dev/v1alpha1, kind: KafkaCluster, metadata: {name: main}, spec: {pools: [
          {name: more, roles: [broker, controller], firstNodeId: 10, replicas: 3, storage: {size: 50Gi}}]}}
    END
  exit: 3
  line: [pool nodes is removed, strategic merge patch]

- title: a strategic merge patch drops a listener
  change: |
    cat >>staging/kustomization.yaml <<END
    - patch: |
        {apiVersion: ottla.dev/v1alpha1, kind: KafkaCluster, metadata: {name: main}, spec: {listeners: [
          {name: partners, port: 9094, type: nodeport, tls: true, authentication: {type: tls}}]}}
    END
  exit: 3
  line: [access, listener apps is removed, "users who lose access: shop"]

- title: namePrefix renames the cluster
  change: "echo 'namePrefix: eu-' >>staging/kustomization.yaml"
  exit: 3
  line: [refused, topic eu-orders, namePrefix]

- title: two environments share a bucket
  change: |
    echo '  remoteStorage: {url: "s3://bucket/main", credentials: {secretName: bucket}, backup: true}' >>base/cluster.yaml
  exit: 3
  line: [refused, give each its own prefix]

- title: a topic is pruned, and kept
  change: &prune sed -i '1,/^---/d' base/orders.yaml
  exit: 0
  line: [safe, topic orders (kafka-staging/main), is kept]

- title: a topic is pruned with Delete
  before: &delete-topics |
    cat >>staging/kustomization.yaml <<END
    - target: {kind: KafkaTopic}
      patch: |
        - {op: add, path: /spec/deletionPolicy, value: Delete}
    END
  change: *prune
  exit: 3
  line: [data-loss, topic orders (kafka-staging/main), Retain, no backup]

- title: the label accepts a loss
  before: *delete-topics
  change: *prune
  accepted: true
  exit: 0
  line: [safe, topic orders (kafka-production/main), is kept]

- title: a user is pruned
  change: sed -i '/^---/,$d' base/orders.yaml
  exit: 3
  line: [access, user shop, at once]

- title: a namespace that may be pruned is renamed
  before: sed -i '/annotations:/,$d' base/namespace.yaml
  change: sed -i 's/kafka-production/kafka-prod/' production/kustomization.yaml
  exit: 3
  line: [data-loss, cluster kafka-production/main, namespace deletes its PVCs]

- title: Argo CD forces the sync
  before: *delete-topics
  change: |
    echo 'commonAnnotations: {argocd.argoproj.io/sync-options: "Force=true,Replace=true"}' >>staging/kustomization.yaml
  exit: 3
  line: [data-loss, topic orders, Force=true]

- title: a topic is renamed without topicName
  change: "echo '    - {op: replace, path: /metadata/name, value: sales}' >>staging/kustomization.yaml"
  before: &patch-topic |
    cat >>staging/kustomization.yaml <<END
    - target: {kind: KafkaTopic}
      options: {allowNameChange: true}
      patch: |
        - {op: add, path: /metadata/annotations/argocd.argoproj.io~1sync-wave, value: "1"}
        - {op: add, path: /spec/deletionPolicy, value: Delete}
    END
  exit: 3
  line: [data-loss, topic orders, records are deleted]

- title: a renamed resource takes its topic back
  before: &rename-topic |
    cat >>staging/kustomization.yaml <<END
    - target: {kind: KafkaTopic}
      options: {allowNameChange: true}
      patch: |
        - {op: add, path: /spec/topicName, value: orders}
    END
  change: "echo '    - {op: replace, path: /metadata/name, value: sales}' >>staging/kustomization.yaml"
  exit: 0
  line: [safe, topic orders, is kept]

- title: a topic is renamed and keeps less, without adopt
  before: *rename-topic
  change: |
    echo '    - {op: replace, path: /metadata/name, value: sales}' >>staging/kustomization.yaml
    echo '    - {op: add, path: /spec/config/retention.ms, value: 3600000}' >>staging/kustomization.yaml
  exit: 3
  line: [refused, topic orders, spec.adopt]

- title: sync waves prune a topic before its cluster
  before: *patch-topic
  change: |
    cp base/namespace.yaml staging
    echo '{namespace: kafka-staging, resources: [namespace.yaml]}' >staging/kustomization.yaml
  exit: 3
  line: [data-loss, topic orders, sync wave]

- title: the label does not accept a violation of the policy
  change: "echo '    - {op: add, path: /spec/replicas, value: 1}' >>production/kustomization.yaml"
  accepted: true
  exit: 3
  line: [refused, policy 'baseline', minimum is 3]

- title: a changed file that no kustomization lists is not reviewed
  change: &unlisted cp base/orders.yaml staging/orders.yaml
  exit: 3
  line: [unknown, fleet/staging/orders.yaml, no environment reads it]

- title: the label accepts what is not reviewed
  change: *unlisted
  accepted: true
  exit: 0
  line: [unknown, fleet/staging/orders.yaml, no environment reads it]
