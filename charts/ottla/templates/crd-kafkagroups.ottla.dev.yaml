{{- /* Made of crds/kafkagroups.ottla.dev.yaml by e2e/tests/chart.rs. */}}
{{- if include "ottla.installsCrds" . }}
# Generated from the types in operator/api: cargo run --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkagroups.ottla.dev
spec:
  group: ottla.dev
  names:
    categories:
    - ottla
    kind: KafkaGroup
    listKind: KafkaGroupList
    plural: kafkagroups
    shortNames:
    - okg
    singular: kafkagroup
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.cluster
      name: Cluster
      type: string
    - jsonPath: .status.groupId
      name: Group
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: The configs of a group of a Kafka cluster.
        properties:
          metadata:
            properties:
              name:
                maxLength: 253
                type: string
            type: object
          spec:
            description: Desired configs of a group. The resource never creates or deletes the group, and never changes its offsets.
            properties:
              cluster:
                description: |-
                  Name of the group's `KafkaCluster` or `KafkaExternalCluster`. Immutable once the configs are applied in a
                  `KafkaCluster`.
                maxLength: 253
                minLength: 1
                type: string
              clusterNamespace:
                description: |-
                  Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must allow this
                  resource's namespace in its `spec.userNamespaces`. Immutable once the configs are applied.
                maxLength: 63
                minLength: 1
                type: string
              config:
                additionalProperties:
                  maxLength: 4096
                  maxProperties: 0
                  x-kubernetes-preserve-unknown-fields: true
                description: |-
                  Group configuration, for example `share.auto.offset.reset`. A value is a string, a number, a boolean or
                  a list. A key that is not listed has its default. The configs stay when the resource is deleted.
                maxProperties: 100
                type: object
              groupId:
                description: The `group.id` of the consumers. Defaults to `metadata.name`. Immutable once the configs are applied.
                maxLength: 1024
                minLength: 1
                type: string
            required:
            - cluster
            type: object
            x-kubernetes-validations:
            - fieldPath: .groupId
              message: "a group id has no control characters: remove the line break or tab"
              reason: FieldValueForbidden
              rule: "!has(self.groupId) || !self.groupId.matches('[[:cntrl:]]')"
          status:
            default: {}
            description: Observed state of a `KafkaGroup`.
            properties:
              conditions:
                description: |-
                  Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, and
                  `Stalled` when manual intervention is required.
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
              groupId:
                description: The group, once this resource has applied its configs.
                type: string
              observedGeneration:
                default: -1
                description: The `metadata.generation` that this status is based on; -1 until the first reconciliation.
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.cluster
          message: "a group cannot move to another cluster: restore the previous value, or create another KafkaGroup"
          reason: FieldValueForbidden
          rule: self.spec.cluster == oldSelf.spec.cluster || !has(oldSelf.status) || !has(oldSelf.status.groupId) || has(oldSelf.status.externalCluster)
        - fieldPath: .spec.clusterNamespace
          message: "a group cannot move to another cluster: restore the previous value, or create another KafkaGroup"
          reason: FieldValueForbidden
          rule: "(has(self.spec.clusterNamespace) ? self.spec.clusterNamespace : '') == (has(oldSelf.spec.clusterNamespace) ? oldSelf.spec.clusterNamespace : '') || !has(oldSelf.status) || !has(oldSelf.status.groupId) || has(oldSelf.status.externalCluster)"
        - fieldPath: .spec.groupId
          message: "a group cannot be renamed: restore the previous id, or create another KafkaGroup"
          reason: FieldValueForbidden
          rule: "(has(self.spec.groupId) ? self.spec.groupId : self.metadata.name) == (has(oldSelf.spec.groupId) ? oldSelf.spec.groupId : self.metadata.name) || !has(oldSelf.status) || !has(oldSelf.status.groupId)"
    selectableFields:
    - jsonPath: .spec.cluster
    served: true
    storage: true
    subresources:
      status: {}
{{- end }}
