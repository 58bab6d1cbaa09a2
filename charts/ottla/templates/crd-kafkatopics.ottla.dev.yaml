{{- /* Made of crds/kafkatopics.ottla.dev.yaml by e2e/tests/chart.rs. */}}
{{- if include "ottla.installsCrds" . }}
# Generated from the types in operator/api: cargo run --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkatopics.ottla.dev
spec:
  group: ottla.dev
  names:
    categories:
    - ottla
    kind: KafkaTopic
    listKind: KafkaTopicList
    plural: kafkatopics
    shortNames:
    - okt
    singular: kafkatopic
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.cluster
      name: Cluster
      type: string
    - jsonPath: .status.partitions
      name: Partitions
      type: integer
    - jsonPath: .status.replicas
      name: Replicas
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.topicName
      name: Topic
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A topic of a Kafka cluster.
        properties:
          metadata:
            properties:
              name:
                maxLength: 253
                type: string
            type: object
          spec:
            description: Desired state of a Kafka topic.
            properties:
              adopt:
                default: false
                description: |-
                  If true, the resource adopts an existing Kafka topic of the same name and updates it to match this
                  spec. With `drift.mode: Observe`, the adopted topic is left unchanged until the spec changes. A topic that
                  a resource of this namespace has owned needs it only if the spec would delete records.
                type: boolean
              cluster:
                description: |-
                  Name of the `KafkaCluster` or `KafkaExternalCluster` that the topic belongs to. Immutable once the topic
                  exists in a `KafkaCluster`.
                maxLength: 253
                minLength: 1
                type: string
              clusterNamespace:
                description: |-
                  Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must allow this
                  resource's namespace in its `spec.topicNamespaces` or `spec.userNamespaces`. Immutable once the topic exists.
                maxLength: 63
                minLength: 1
                type: string
              config:
                additionalProperties:
                  maxLength: 4096
                  maxProperties: 0
                  x-kubernetes-preserve-unknown-fields: true
                description: Topic configuration, for example `retention.ms`. A value is a string, a number, a boolean or a list.
                maxProperties: 100
                type: object
              deletionPolicy:
                description: |-
                  What happens to the topic and its records when the `KafkaTopic` is deleted. Defaults to `Retain`.
                  Retain: The data is kept, and can be used again if the resource is recreated.
                  Delete: The data is deleted.
                enum:
                - Retain
                - Delete
                type: string
              drift:
                description: "How the operator handles drift: changes made to the topic directly in Kafka."
                properties:
                  keys:
                    additionalProperties:
                      description: |-
                        How the operator handles a change made directly in Kafka.
                        Enforce: The change is reverted.
                        Observe: The change is reported in the status, and is kept until the spec changes.
                        Ignore: The change is kept. The value in the spec applies only when the topic is created.
                      enum:
                      - Enforce
                      - Observe
                      - Ignore
                      type: string
                    description: "Drift modes for individual settings: keys of `config`, `partitions` and `replicas`."
                    maxProperties: 100
                    type: object
                  mode:
                    default: Enforce
                    description: |-
                      Drift mode for all settings that are not listed in `keys`.
                      Enforce: The change is reverted.
                      Observe: The change is reported in the status, and is kept until the spec changes.
                      Ignore: The change is kept. The value in the spec applies only when the topic is created.
                    enum:
                    - Enforce
                    - Observe
                    - Ignore
                    type: string
                type: object
              partitions:
                description: |-
                  Number of partitions. It can be increased, but not decreased. Without it, a new topic gets the cluster's
                  `num.partitions`, and an existing topic keeps its partitions.
                format: int32
                maximum: 100000
                minimum: 1
                type: integer
              replaces:
                description: |-
                  The ID of a deleted topic of this name, which a new, empty topic may replace. While the backup has the deleted
                  topic, the resource stalls with the reason `TopicInBackup` until it has this field or `restore`.
                maxLength: 40
                minLength: 1
                type: string
              replicas:
                description: |-
                  Replication factor. Defaults to the cluster's `default.replication.factor`, which is 3 in a cluster of
                  three or more brokers.
                maximum: 1000
                minimum: 1
                type: integer
              restore:
                description: |-
                  Restores the topic from the cluster's backup instead of creating it empty. `{}` restores the newest state of the
                  topic with the same name. It has no effect while the resource's topic exists.
                properties:
                  groups:
                    description: The consumer groups that get their offsets in the topic back. They must have no members.
                    items:
                      maxLength: 255
                      minLength: 1
                      type: string
                    maxItems: 100
                    type: array
                    x-kubernetes-list-type: set
                  point:
                    description: |-
                      The recovery point at which the restore ends: a name or a pin from `ottla backups list`, or a time in UTC for the
                      newest point before it. Defaults to the newest point that has the topic.
                    maxLength: 67
                    minLength: 1
                    type: string
                  supersedes:
                    description: |-
                      Confirms a restore that stalls with the reason `RecoveryPointSuperseded`: the ID of the newer topic in the backup,
                      whose records are left out.
                    maxLength: 40
                    minLength: 1
                    type: string
                  topic:
                    description: Name of the topic in the backup. Defaults to the name of this resource's topic.
                    maxLength: 249
                    minLength: 1
                    type: string
                  topicId:
                    description: ID of the topic in the backup, which tells a recreated topic from its predecessor.
                    maxLength: 40
                    minLength: 1
                    type: string
                  until:
                    description: |-
                      Ends the restore at a time in UTC such as `2027-01-31T12:00:00Z`, which may lie between two recovery points. It
                      excludes `point`.
                    maxLength: 40
                    minLength: 1
                    type: string
                type: object
                x-kubernetes-validations:
                - fieldPath: .point
                  message: use latest, a name or a pin from 'ottla backups list', or a time in UTC such as 2027-01-31T12:00:00Z
                  reason: FieldValueForbidden
                  rule: "!has(self.point) || self.point.matches('^((pin:)?[A-Za-z0-9._-]{1,63}|[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?Z)$')"
                - fieldPath: .until
                  message: use a time in UTC such as 2027-01-31T12:00:00Z
                  reason: FieldValueForbidden
                  rule: "!has(self.until) || self.until.matches('^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?Z$')"
                - fieldPath: .until
                  message: "the time chooses the recovery point: remove either point or until"
                  reason: FieldValueForbidden
                  rule: "!has(self.until) || !has(self.point) || self.point == 'latest'"
                - fieldPath: .topic
                  message: use one exact topic name, with letters, digits, '.', '_' and '-'
                  reason: FieldValueForbidden
                  rule: "!has(self.topic) || self.topic.matches('^[A-Za-z0-9._-]*$')"
                - fieldPath: .topic
                  message: "an internal topic of Kafka is restored only with its whole cluster: for group offsets, use groups"
                  reason: FieldValueForbidden
                  rule: "!has(self.topic) || !(self.topic in ['__consumer_offsets', '__transaction_state', '__share_group_state'])"
                - fieldPath: .topicId
                  message: use a topic ID of 22 characters, as 'ottla backups list --topic NAME' prints it
                  reason: FieldValueForbidden
                  rule: "!has(self.topicId) || self.topicId.matches('^[A-Za-z0-9_-]{22}$')"
                - fieldPath: .supersedes
                  message: use a topic ID of 22 characters, as 'ottla backups list --topic NAME' prints it
                  reason: FieldValueForbidden
                  rule: "!has(self.supersedes) || self.supersedes.matches('^[A-Za-z0-9_-]{22}$')"
              topicName:
                description: |-
                  Name of the topic in Kafka. Defaults to `metadata.name`; set it for a name that is valid in Kafka but
                  not in Kubernetes. Immutable once the topic exists.
                maxLength: 249
                minLength: 1
                type: string
            required:
            - cluster
            type: object
            x-kubernetes-validations:
            - fieldPath: .topicName
              message: use letters, digits, '.', '_' and '-', and not '.' or '..' alone
              reason: FieldValueForbidden
              rule: "!has(self.topicName) || self.topicName.matches('^[a-zA-Z0-9._-]*$') && !(self.topicName in ['.', '..'])"
            - fieldPath: .topicName
              message: "this is an internal topic of Kafka: use another name"
              reason: FieldValueForbidden
              rule: "!has(self.topicName) || !(self.topicName in ['__consumer_offsets', '__transaction_state', '__share_group_state'])"
            - fieldPath: .replaces
              message: use the topic ID of 22 characters that the resource's status names
              reason: FieldValueForbidden
              rule: "!has(self.replaces) || self.replaces.matches('^[A-Za-z0-9_-]{22}$')"
          status:
            default: {}
            description: Observed state of a `KafkaTopic`.
            properties:
              appliedGeneration:
                description: The last `metadata.generation` that was applied to the topic in Kafka.
                format: int64
                type: integer
              conditions:
                description: |-
                  Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, and
                  `Stalled` when manual intervention is required. `RetentionHeld` is present with `retentionHold`.
                items:
                  description: A standard Kubernetes status condition.
                  properties:
                    lastTransitionTime:
                      description: Time at which `status` last changed, in RFC 3339 format.
                      type: string
                    message:
                      description: Human-readable explanation of the status, and what to do next.
                      type: string
                    observedGeneration:
                      description: The `metadata.generation` that the condition is based on.
                      format: int64
                      type: integer
                    reason:
                      description: Machine-readable reason for the status, in CamelCase.
                      type: string
                    status:
                      description: "Status of the condition: `True`, `False` or `Unknown`."
                      type: string
                    type:
                      description: |-
                        Type of the condition: `Ready`, `Reconciling`, `Stalled`, or a more specific type such as `Available`
                        or `StorageReady`.
                      type: string
                  required:
                  - type
                  - status
                  - reason
                  - message
                  - lastTransitionTime
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              creating:
                description: True while a namespace that may not adopt topics creates this one, until `topicId` is known.
                type: boolean
              externalCluster:
                description: The `KafkaExternalCluster` that this status is about. While it is set, `spec.cluster` can be changed.
                properties:
                  clusterId:
                    description: Kafka cluster ID.
                    type: string
                  name:
                    description: Name of the `KafkaExternalCluster`.
                    type: string
                  namespace:
                    description: Namespace of the `KafkaExternalCluster`.
                    type: string
                required:
                - name
                - namespace
                - clusterId
                type: object
              inheritedConfig:
                description: |-
                  The config keys that keep their values until `spec.config` sets them: those from a restore, a mirror link or a
                  move, and those that a topic with state needs.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              inheritedFromLink:
                description: |-
                  The topic's state when `inheritedConfig` last got keys from a mirror link: `Copying`, `Unlinked`, or `Switched-`
                  and the number of the promotion or failover.
                type: string
              observedGeneration:
                default: -1
                description: The `metadata.generation` that this status is based on; -1 until the first reconciliation.
                format: int64
                type: integer
              partitions:
                description: Current number of partitions.
                format: int32
                type: integer
              previousTopic:
                description: The deleted topic that had this name before, until `spec.restore` or `spec.replaces` deals with it.
                properties:
                  checkedAt:
                    description: When the backup was last checked, in RFC 3339 format. That is repeated every hour.
                    type: string
                  lost:
                    description: True if no backup has any of its records.
                    type: boolean
                  point:
                    description: The newest recovery point that has it. Absent if it is lost, or the backup could not be checked.
                    type: string
                  topicId:
                    description: Its topic ID, for `spec.restore.topicId` or `spec.replaces`.
                    type: string
                required:
                - topicId
                type: object
              replicas:
                description: Current replication factor.
                maximum: 32767
                minimum: -32768
                type: integer
              restore:
                description: The restore that creates or has created the topic. The condition `Ready` names its problem.
                properties:
                  partitions:
                    description: Number of partitions to restore.
                    minimum: 0
                    type: integer
                  phase:
                    description: "`Pending` until the brokers accept it, then `Verifying`, `Records` and `Complete`."
                    type: string
                  point:
                    description: Name of the recovery point.
                    type: string
                  pointTime:
                    description: Time of the recovery point, in RFC 3339 format.
                    type: string
                  restoredBytes:
                    description: Number of bytes that are restored.
                    minimum: 0
                    type: integer
                  restoredPartitions:
                    description: Number of partitions that are restored.
                    minimum: 0
                    type: integer
                  retentionHeld:
                    description: Whether retention is held, because it would delete restored records at once.
                    type: boolean
                  topic:
                    description: Name of the topic in the backup.
                    type: string
                  topicId:
                    description: ID of the topic in the backup. The restored topic has a new one.
                    type: string
                  totalBytes:
                    description: Size of the records to restore.
                    minimum: 0
                    type: integer
                  until:
                    description: The time at which the restore ends, if one was requested, in RFC 3339 format.
                    type: string
                  warning:
                    description: What the restore lacks, which transactions may be partial, and whether retention is held.
                    type: string
                required:
                - phase
                type: object
              retentionHold:
                description: |-
                  Present while the topic's retention is held, because it would delete records that a restore of the topic or of its
                  cluster has brought back. The topic grows meanwhile.
                properties:
                  since:
                    description: When the hold began, in RFC 3339 format. Absent while brokers of 0.4.0 do not report it.
                    type: string
                  until:
                    description: |-
                      When the cluster's `spec.remoteStorage.retentionHoldSeconds` ends it, in RFC 3339 format. Absent if it lasts until
                      an administrator acts.
                    type: string
                type: object
              revertedAt:
                description: "In an external cluster: the last times at which another client's change was reverted, in RFC 3339 format."
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              topicId:
                description: Kafka topic ID.
                type: string
              topicName:
                description: Name of the topic in Kafka.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .metadata.name
          message: "a topic name has at most 249 characters: set a shorter one in spec.topicName"
          reason: FieldValueForbidden
          rule: has(self.spec.topicName) || size(self.metadata.name) <= 249
        - fieldPath: .spec.cluster
          message: "a topic cannot move to another cluster: restore the previous value, or create another KafkaTopic"
          reason: FieldValueForbidden
          rule: self.spec.cluster == oldSelf.spec.cluster || !has(oldSelf.status) || !has(oldSelf.status.topicId) || has(oldSelf.status.externalCluster)
        - fieldPath: .spec.clusterNamespace
          message: "a topic cannot move to another cluster: restore the previous value, or create another KafkaTopic"
          reason: FieldValueForbidden
          rule: "(has(self.spec.clusterNamespace) ? self.spec.clusterNamespace : '') == (has(oldSelf.spec.clusterNamespace) ? oldSelf.spec.clusterNamespace : '') || !has(oldSelf.status) || !has(oldSelf.status.topicId) || has(oldSelf.status.externalCluster)"
        - fieldPath: .spec.topicName
          message: "a topic cannot be renamed: restore the previous name, or create another KafkaTopic"
          reason: FieldValueForbidden
          rule: "(has(self.spec.topicName) ? self.spec.topicName : self.metadata.name) == (has(oldSelf.spec.topicName) ? oldSelf.spec.topicName : self.metadata.name) || !has(oldSelf.status) || !has(oldSelf.status.topicId)"
    selectableFields:
    - jsonPath: .spec.cluster
    served: true
    storage: true
    subresources:
      status: {}
{{- end }}
