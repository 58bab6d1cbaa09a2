{{- /* Made of crds/kafkaschemas.ottla.dev.yaml by e2e/tests/chart.rs. */}}
{{- if include "ottla.installsCrds" . }}
# Generated from the types in operator/api: cargo run --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkaschemas.ottla.dev
spec:
  group: ottla.dev
  names:
    categories:
    - ottla
    kind: KafkaSchema
    listKind: KafkaSchemaList
    plural: kafkaschemas
    shortNames:
    - oks
    singular: kafkaschema
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.cluster
      name: Cluster
      type: string
    - jsonPath: .spec.type
      name: Type
      type: string
    - jsonPath: .status.version
      name: Version
      type: integer
    - jsonPath: .status.id
      name: Id
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.subject
      name: Subject
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A subject in the schema registry of a Kafka cluster.
        properties:
          metadata:
            properties:
              name:
                maxLength: 253
                type: string
            type: object
          spec:
            description: Desired state of a subject in the schema registry.
            properties:
              acceptLostId:
                description: The value of `status.lostId`, to accept that the registry no longer has the schema under that id.
                format: int32
                type: integer
              cluster:
                description: |-
                  Name of the `KafkaCluster` or `KafkaExternalCluster` whose schema registry has the subject. Immutable once
                  the schema is registered in a `KafkaCluster`.
                maxLength: 253
                minLength: 1
                type: string
              clusterNamespace:
                description: |-
                  Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must allow this
                  resource's namespace in its `spec.topicNamespaces` or `spec.userNamespaces`. Immutable once the schema
                  is registered.
                maxLength: 63
                minLength: 1
                type: string
              compatibility:
                description: |-
                  The subject's compatibility level, which is set before the text is registered. Without it, the subject
                  keeps a level that was set by other means, or else has the registry's.
                  NONE: Every change is accepted.
                  BACKWARD: The new schema can read the records of the latest version.
                  BACKWARD_TRANSITIVE: The new schema can read the records of all versions.
                  FORWARD: The latest version can read the records of the new schema.
                  FORWARD_TRANSITIVE: All versions can read the records of the new schema.
                  FULL: Both `BACKWARD` and `FORWARD`.
                  FULL_TRANSITIVE: Both `BACKWARD_TRANSITIVE` and `FORWARD_TRANSITIVE`.
                enum:
                - NONE
                - BACKWARD
                - BACKWARD_TRANSITIVE
                - FORWARD
                - FORWARD_TRANSITIVE
                - FULL
                - FULL_TRANSITIVE
                type: string
              deletionPolicy:
                default: Retain
                description: |-
                  What happens to the subject when the `KafkaSchema` is deleted. A deletion is soft: consumers can still
                  read the schemas by their ids.
                  Retain: The data is kept, and can be used again if the resource is recreated.
                  Delete: The data is deleted.
                enum:
                - Retain
                - Delete
                type: string
              normalize:
                description: If true, the registry normalizes the text, as for serializers with `normalize.schemas=true`.
                type: boolean
              references:
                description: The schemas of other subjects that the text uses.
                items:
                  description: The use of another subject's schema.
                  properties:
                    name:
                      description: "What the text calls the schema: the full name of an Avro type, a `$ref`, or the path of an import."
                      maxLength: 1024
                      minLength: 1
                      type: string
                    subject:
                      description: The subject that has the schema.
                      maxLength: 1024
                      minLength: 1
                      type: string
                    version:
                      description: |-
                        The version in that subject. Without it, the reference follows the latest version: each new one also
                        gives this resource's subject a new version.
                      format: int32
                      maximum: 2147483647
                      minimum: 1
                      type: integer
                  required:
                  - name
                  - subject
                  type: object
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              schema:
                description: The text of the schema. A text that the subject does not have yet becomes its next version.
                maxLength: 1048576
                minLength: 1
                type: string
              subject:
                description: |-
                  The subject, such as `orders-value` for the values of the topic `orders`. Defaults to `metadata.name`.
                  Immutable once the schema is registered.
                maxLength: 1024
                minLength: 1
                type: string
              type:
                default: AVRO
                description: |-
                  The language of the schema.
                  AVRO: Apache Avro.
                  JSON: JSON Schema.
                  PROTOBUF: Protocol Buffers.
                enum:
                - AVRO
                - JSON
                - PROTOBUF
                type: string
            required:
            - cluster
            - schema
            type: object
            x-kubernetes-validations:
            - fieldPath: .subject
              message: "a subject has no control characters: remove the line break or tab"
              reason: FieldValueForbidden
              rule: "!has(self.subject) || !self.subject.matches('[[:cntrl:]]')"
            - fieldPath: .subject
              message: "only a subject in a context starts with ':': write it as ':.CONTEXT:NAME'"
              reason: FieldValueForbidden
              rule: "!has(self.subject) || !self.subject.startsWith(':') || self.subject.matches('^:[.][^:]+:.')"
            - fieldPath: .subject
              message: "the schema registry reserves this name: use another subject"
              reason: FieldValueForbidden
              rule: "!has(self.subject) || !(self.subject in ['*', '__GLOBAL', '__EMPTY'])"
          status:
            default: {}
            description: Observed state of a `KafkaSchema`.
            properties:
              checksum:
                description: A checksum of the text that has `id`, and of its cluster's id.
                type: string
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
              id:
                description: |-
                  The id of the schema, which records carry. While a change waits or is refused, it is that of the
                  previous text.
                format: int32
                type: integer
              latestVersion:
                description: |-
                  The latest version of the subject. It is above `version` after a revert, or if a client has registered
                  another schema.
                format: int32
                type: integer
              lostId:
                description: |-
                  An id that the text had before the registry lost it. The resource is stalled until the text has this id again,
                  or `spec.acceptLostId` names it.
                format: int32
                type: integer
              observedGeneration:
                default: -1
                description: The `metadata.generation` that this status is based on; -1 until the first reconciliation.
                format: int64
                type: integer
              ownsCompatibility:
                description: |-
                  True if the subject's compatibility level comes from this resource, and is therefore removed with
                  `spec.compatibility`.
                type: boolean
              subject:
                description: The subject in the registry.
                type: string
              version:
                description: The version of the subject that has this id.
                format: int32
                type: integer
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.cluster
          message: "a subject cannot move to another cluster: restore the previous value, or create another KafkaSchema"
          reason: FieldValueForbidden
          rule: self.spec.cluster == oldSelf.spec.cluster || !has(oldSelf.status) || !has(oldSelf.status.id) || has(oldSelf.status.externalCluster)
        - fieldPath: .spec.clusterNamespace
          message: "a subject cannot move to another cluster: restore the previous value, or create another KafkaSchema"
          reason: FieldValueForbidden
          rule: "(has(self.spec.clusterNamespace) ? self.spec.clusterNamespace : '') == (has(oldSelf.spec.clusterNamespace) ? oldSelf.spec.clusterNamespace : '') || !has(oldSelf.status) || !has(oldSelf.status.id) || has(oldSelf.status.externalCluster)"
        - fieldPath: .spec.subject
          message: "a subject cannot be renamed: restore the previous name, or create another KafkaSchema"
          reason: FieldValueForbidden
          rule: "(has(self.spec.subject) ? self.spec.subject : self.metadata.name) == (has(oldSelf.spec.subject) ? oldSelf.spec.subject : self.metadata.name) || !has(oldSelf.status) || !has(oldSelf.status.id)"
    selectableFields:
    - jsonPath: .spec.cluster
    served: true
    storage: true
    subresources:
      status: {}
{{- end }}
