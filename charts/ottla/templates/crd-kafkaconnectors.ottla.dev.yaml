{{- /* Made of crds/kafkaconnectors.ottla.dev.yaml by e2e/tests/chart.rs. */}}
{{- if include "ottla.installsCrds" . }}
# Generated from the types in operator/api: cargo run --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkaconnectors.ottla.dev
spec:
  group: ottla.dev
  names:
    categories:
    - ottla
    kind: KafkaConnector
    listKind: KafkaConnectorList
    plural: kafkaconnectors
    shortNames:
    - okctr
    singular: kafkaconnector
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.connect
      name: Connect
      type: string
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.taskCount
      name: Tasks
      type: integer
    - jsonPath: .status.runningTasks
      name: Running
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .spec.class
      name: Class
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A connector of a KafkaConnect.
        properties:
          metadata:
            properties:
              name:
                maxLength: 253
                type: string
            type: object
          spec:
            description: Desired state of a connector. Its name in Kafka Connect is `metadata.name`.
            properties:
              adopt:
                default: false
                description: If true, the resource takes over an existing connector of the same name, and replaces its config.
                type: boolean
              autoRestart:
                default: true
                description: Whether a failed connector or task is restarted, with a growing backoff.
                type: boolean
              class:
                description: The connector's Java class, or its short name.
                maxLength: 512
                minLength: 1
                type: string
              config:
                additionalProperties:
                  maxLength: 262144
                  maxProperties: 0
                  x-kubernetes-preserve-unknown-fields: true
                description: |-
                  The connector's configuration. Write a password as `${secret:/secrets/NAME:KEY}`, with a Secret of
                  the `KafkaConnect`'s `spec.secrets`.
                maxProperties: 1000
                type: object
              connect:
                description: |-
                  Name of the `KafkaConnect` in this namespace that runs the connector. Immutable once the connector
                  has been created.
                maxLength: 63
                minLength: 1
                type: string
              state:
                default: Running
                description: |-
                  Whether the connector runs.
                  Running: Its tasks move records.
                  Paused: Its tasks exist, but move no records.
                  Stopped: It has no tasks, and its offsets can be changed.
                enum:
                - Running
                - Paused
                - Stopped
                type: string
              tasksMax:
                default: 1
                description: The most tasks that the connector may have.
                format: int32
                maximum: 1024
                minimum: 1
                type: integer
            required:
            - connect
            - class
            type: object
          status:
            default: {}
            description: Observed state of a `KafkaConnector`.
            properties:
              conditions:
                description: |-
                  Status conditions. `Ready` is always present, `Reconciling` while a change is in progress, `Stalled`
                  when manual intervention is required, and `Paused` once the connector is paused or stopped on request.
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
              connectorName:
                description: The name of the connector, once this resource owns it.
                type: string
              error:
                description: Why the connector itself has failed, shortened and without the values of Secrets.
                type: string
              errorId:
                description: A short checksum by which the operator recognizes the same error.
                format: int32
                type: integer
              lastChangeTime:
                description: When the operator last changed the connector, or found it again. `Ready` waits some seconds after that.
                type: string
              lastRestartRequest:
                description: The last value of the annotation `ottla.dev/restart` that has been handled.
                type: string
              lastRestartTime:
                description: When the last of them was.
                type: string
              observedGeneration:
                default: -1
                description: The `metadata.generation` that this status is based on; -1 until the first reconciliation.
                format: int64
                type: integer
              passwordKeys:
                description: The config keys that the plugin declares as passwords.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              restarts:
                description: Number of automatic restarts since the config changed or the connector recovered. It sets the backoff.
                format: int32
                type: integer
              runningTasks:
                description: Number of tasks that run.
                format: int32
                type: integer
              selector:
                description: A label selector, which autoscalers require. Tasks are not pods, so that of a new connector matches none.
                type: string
              state:
                description: |-
                  The connector's state in Kafka Connect, such as `RUNNING` or `FAILED`. It and the tasks are absent
                  while they are unknown.
                type: string
              taskCount:
                description: Number of tasks.
                format: int32
                type: integer
              tasks:
                description: The tasks.
                items:
                  description: One task of a connector.
                  properties:
                    error:
                      description: Why it has failed, shortened and without the values of Secrets.
                      type: string
                    errorId:
                      description: A short checksum by which the operator recognizes the same error.
                      format: int32
                      type: integer
                    id:
                      description: Its number.
                      format: int32
                      type: integer
                    state:
                      description: Its state in Kafka Connect, or `UNKNOWN` if its worker is gone.
                      type: string
                    worker:
                      description: The worker that has it.
                      type: string
                  required:
                  - id
                  - state
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              type:
                description: "`source` or `sink`."
                type: string
              warnings:
                description: What deserves attention although it stops nothing, such as a password in the config.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .spec.connect
          message: "a connector cannot move to other workers: restore the previous value, or delete and create the KafkaConnector"
          reason: FieldValueForbidden
          rule: self.spec.connect == oldSelf.spec.connect || !has(oldSelf.status) || !has(oldSelf.status.connectorName)
    selectableFields:
    - jsonPath: .spec.connect
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.tasksMax
        statusReplicasPath: .status.taskCount
      status: {}
{{- end }}
