# Generated from the types in operator/api: cargo run --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkaconnects.ottla.dev
spec:
  group: ottla.dev
  names:
    categories:
    - ottla
    kind: KafkaConnect
    listKind: KafkaConnectList
    plural: kafkaconnects
    shortNames:
    - okcon
    singular: kafkaconnect
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.cluster
      name: Cluster
      type: string
    - jsonPath: .spec.replicas
      name: Workers
      type: integer
    - jsonPath: .status.readyReplicas
      name: Available
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.image
      name: Image
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Kafka Connect workers for a Kafka cluster.
        properties:
          metadata:
            properties:
              name:
                maxLength: 253
                type: string
            type: object
          spec:
            description: Desired state of a Kafka Connect cluster.
            properties:
              affinity:
                description: "Always refused, because this field belongs in the pod template: move it to template.spec.affinity."
                type: object
                x-kubernetes-preserve-unknown-fields: true
                x-kubernetes-validations:
                - message: "this field belongs in the pod template: move it to template.spec.affinity"
                  reason: FieldValueForbidden
                  rule: "false"
              checkPlugins:
                description: |-
                  Unless this is false, a small pod first tries to install the plugins and to pull the images, and
                  running workers restart only if it succeeds.
                type: boolean
              cluster:
                description: |-
                  Name of the `KafkaCluster` or `KafkaExternalCluster` that the workers use. Immutable once they have been
                  created in a `KafkaCluster`.
                maxLength: 253
                minLength: 1
                type: string
              clusterNamespace:
                description: |-
                  Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must allow this
                  resource's namespace in its `spec.topicNamespaces` or `spec.userNamespaces`.
                maxLength: 63
                minLength: 1
                type: string
              config:
                additionalProperties:
                  maxLength: 262144
                  maxProperties: 0
                  x-kubernetes-preserve-unknown-fields: true
                description: Worker configuration, for example `value.converter`. Keys that the operator derives are refused.
                maxProperties: 200
                type: object
              configStorageTopic:
                description: The topic of the connectors' configs. Defaults to the group with the suffix `.configs`.
                maxLength: 249
                minLength: 1
                type: string
              groupId:
                description: |-
                  The workers' group. Defaults to `connect.NAMESPACE.NAME`. It and the three topics are immutable once
                  the workers have been created.
                maxLength: 240
                minLength: 1
                type: string
              image:
                description: |-
                  An image with Apache Kafka in `/opt/kafka`, and any plugins in `/opt/kafka/plugins`. Defaults to
                  `apache/kafka` in the version that the operator had when the workers were created.
                maxLength: 512
                minLength: 1
                type: string
              inheritedMetadata:
                description: |-
                  Labels and annotations of every object of the workers, in addition to those of a `KafkaCluster` in this
                  namespace. A change restarts the workers.
                properties:
                  annotations:
                    additionalProperties:
                      type: string
                    description: Additional annotations.
                    maxProperties: 64
                    type: object
                  labels:
                    additionalProperties:
                      type: string
                    description: Additional labels.
                    maxProperties: 64
                    type: object
                type: object
              logging:
                description: The workers' log levels. A change needs no restart.
                properties:
                  level:
                    description: |-
                      The level of the root logger. Defaults to `INFO`.
                      ERROR: Failures that need attention.
                      WARN: Failures that the node recovers from.
                      INFO: State changes.
                      DEBUG: Connections, retries and decisions.
                      TRACE: Everything.
                    enum:
                    - ERROR
                    - WARN
                    - INFO
                    - DEBUG
                    - TRACE
                    type: string
                  loggers:
                    additionalProperties:
                      description: |-
                        The least severe level that is logged.
                        ERROR: Failures that need attention.
                        WARN: Failures that the node recovers from.
                        INFO: State changes.
                        DEBUG: Connections, retries and decisions.
                        TRACE: Everything.
                      enum:
                      - ERROR
                      - WARN
                      - INFO
                      - DEBUG
                      - TRACE
                      type: string
                    description: "The levels of Java packages or classes, for example `io.debezium: DEBUG`."
                    maxProperties: 100
                    type: object
                type: object
              metrics:
                description: The metrics of the workers and their tasks, such as throughput, errors and lag.
                properties:
                  enabled:
                    description: Whether each worker downloads the exporter, and serves metrics on port 9404.
                    type: boolean
                  sha256:
                    description: The SHA-256 of that jar. Defaults to that of version 1.0.1.
                    maxLength: 256
                    type: string
                  url:
                    description: The URL of the exporter's jar. Defaults to `jmx_prometheus_javaagent` 1.0.1 on Maven Central.
                    maxLength: 2048
                    minLength: 1
                    type: string
                required:
                - enabled
                type: object
              networkPolicy:
                description: The NetworkPolicy that opens the workers' ports.
                properties:
                  enabled:
                    description: |-
                      Whether the operator creates it. If false, it deletes the one that it has created. Defaults to the same field
                      of the `KafkaCluster`.
                    type: boolean
                type: object
              nodeSelector:
                description: "Always refused, because this field belongs in the pod template: move it to template.spec.nodeSelector."
                type: object
                x-kubernetes-preserve-unknown-fields: true
                x-kubernetes-validations:
                - message: "this field belongs in the pod template: move it to template.spec.nodeSelector"
                  reason: FieldValueForbidden
                  rule: "false"
              offsetStorageTopic:
                description: The topic of the source connectors' offsets. Defaults to the group with the suffix `.offsets`.
                maxLength: 249
                minLength: 1
                type: string
              plugins:
                description: |-
                  Plugins that each worker installs when its pod starts. Entries with the same name share a directory
                  and a class loader, as a connector and its JDBC driver must.
                items:
                  description: A plugin, from a URL, a Maven repository or an image.
                  properties:
                    image:
                      description: An image that contains the plugin. It needs no shell.
                      maxLength: 512
                      minLength: 1
                      type: string
                    maven:
                      description: |-
                        Maven coordinates, as `GROUP:ARTIFACT:VERSION[:TYPE[:CLASSIFIER]]`. A jar is installed with its
                        runtime dependencies. With a classifier or another type, only that file is installed.
                      maxLength: 512
                      minLength: 1
                      type: string
                    name:
                      description: The name of its directory, and in messages.
                      maxLength: 63
                      minLength: 1
                      type: string
                    path:
                      description: The plugin's directory or file in that image.
                      maxLength: 1024
                      minLength: 1
                      type: string
                    repositories:
                      description: |-
                        The URLs of the Maven repositories to search, in order. Defaults to Maven Central, which is otherwise
                        searched only if it is listed.
                      items:
                        maxLength: 2048
                        type: string
                      maxItems: 8
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: atomic
                    sha256:
                      description: The SHA-256 of the file that `url` or `maven` names, in hexadecimal. It is optional with `maven`.
                      maxLength: 256
                      type: string
                    sha512:
                      description: Its SHA-512, instead of `sha256`.
                      maxLength: 256
                      type: string
                    url:
                      description: The HTTP or HTTPS URL of a `.tar.gz`, `.tar`, `.zip` or `.jar` file.
                      maxLength: 2048
                      minLength: 1
                      type: string
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .name
                    message: a plugin's name has only letters, digits, '-', '_' and '.', and starts with a letter or digit
                    reason: FieldValueForbidden
                    rule: self.name.matches('^[a-zA-Z0-9][-_.a-zA-Z0-9]*$')
                  - message: "a plugin has one source: set url and sha256, or maven, or image and path"
                    reason: FieldValueForbidden
                    rule: "(has(self.url) ? 1 : 0) + (has(self.maven) ? 1 : 0) + (has(self.image) ? 1 : 0) == 1 && has(self.image) == has(self.path) && (has(self.maven) || has(self.url) == (has(self.sha256) || has(self.sha512)))"
                  - fieldPath: .maven
                    message: write GROUP:ARTIFACT:VERSION[:TYPE[:CLASSIFIER]], such as org.apache.kafka:connect-file:4.3.1
                    reason: FieldValueForbidden
                    rule: "!has(self.maven) || self.maven.matches('^[-+_.a-zA-Z0-9]+(:[-+_.a-zA-Z0-9]+){2,4}$')"
                  - fieldPath: .repositories
                    message: use URLs that start with https:// or http://, and only together with maven
                    reason: FieldValueForbidden
                    rule: "!has(self.repositories) || has(self.maven) && self.repositories.all(url, url.startsWith('https://') || url.startsWith('http://'))"
                  - fieldPath: .url
                    message: use a URL that starts with https:// or http://
                    reason: FieldValueForbidden
                    rule: "!has(self.url) || self.url.startsWith('https://') || self.url.startsWith('http://')"
                  - fieldPath: .sha256
                    message: write only the 64 hexadecimal digits that sha256sum prints
                    reason: FieldValueForbidden
                    rule: "!has(self.sha256) || self.sha256.matches('^[0-9a-fA-F]{64}$')"
                  - fieldPath: .sha512
                    message: write only the 128 hexadecimal digits that sha512sum prints
                    reason: FieldValueForbidden
                    rule: "!has(self.sha512) || self.sha512.matches('^[0-9a-fA-F]{128}$')"
                  - fieldPath: .path
                    message: use an absolute path in the plugin's image, such as /plugin
                    reason: FieldValueForbidden
                    rule: "!has(self.path) || self.path.startsWith('/')"
                maxItems: 64
                type: array
                x-kubernetes-list-type: atomic
              podDisruptionBudget:
                description: The workers' PodDisruptionBudget.
                properties:
                  enabled:
                    description: |-
                      Whether the operator creates it. If false, it deletes the one that it has created. Defaults to the same field
                      of the `KafkaCluster`.
                    type: boolean
                type: object
              priorityClassName:
                description: "Always refused, because this field belongs in the pod template: move it to template.spec.priorityClassName."
                maxLength: 253
                type: string
                x-kubernetes-validations:
                - message: "this field belongs in the pod template: move it to template.spec.priorityClassName"
                  reason: FieldValueForbidden
                  rule: "false"
              replicas:
                default: 1
                description: Number of workers.
                maximum: 128
                minimum: 0
                type: integer
              resources:
                description: |-
                  CPU and memory requests and limits of each pod's `connect` container. The heap follows the memory
                  limit, or else the request, which defaults to 1Gi.
                properties:
                  limits:
                    additionalProperties:
                      anyOf:
                      - enum:
                        - "an integer or a string: put booleans, decimals and comma-separated lists in quotes"
                      - maxItems: 0
                        maxProperties: 0
                        multipleOf: 1
                        not:
                          enum:
                          - true
                          - false
                      maxLength: 4096
                      x-kubernetes-int-or-string: true
                    description: Resource limits for `cpu` and `memory`.
                    maxProperties: 2
                    type: object
                    x-kubernetes-validations:
                    - message: only cpu and memory can be set
                      reason: FieldValueForbidden
                      rule: self.all(name, name in ['cpu', 'memory'])
                    - message: "use quantities, as in {cpu: 500m, memory: 2Gi}"
                      reason: FieldValueForbidden
                      rule: self.all(name, string([self[name]].map(q, q)[0]).matches('^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$'))
                    - message: "less than 32Mi of memory is not enough for a broker: is the unit missing, as in 1Gi?"
                      reason: FieldValueForbidden
                      rule: "!('memory' in self) || !isQuantity(string([self['memory']].map(q, q)[0])) || quantity(string([self['memory']].map(q, q)[0])).compareTo(quantity('32Mi')) >= 0"
                  requests:
                    additionalProperties:
                      anyOf:
                      - enum:
                        - "an integer or a string: put booleans, decimals and comma-separated lists in quotes"
                      - maxItems: 0
                        maxProperties: 0
                        multipleOf: 1
                        not:
                          enum:
                          - true
                          - false
                      maxLength: 4096
                      x-kubernetes-int-or-string: true
                    description: |-
                      Resource requests for `cpu` and `memory`. A request that is not set defaults to its limit, or without
                      a limit to `cpu: 100m` and `memory: 128Mi`.
                    maxProperties: 2
                    type: object
                    x-kubernetes-validations:
                    - message: only cpu and memory can be set
                      reason: FieldValueForbidden
                      rule: self.all(name, name in ['cpu', 'memory'])
                    - message: "use quantities, as in {cpu: 500m, memory: 2Gi}"
                      reason: FieldValueForbidden
                      rule: self.all(name, string([self[name]].map(q, q)[0]).matches('^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$'))
                    - message: "less than 32Mi of memory is not enough for a broker: is the unit missing, as in 1Gi?"
                      reason: FieldValueForbidden
                      rule: "!('memory' in self) || !isQuantity(string([self['memory']].map(q, q)[0])) || quantity(string([self['memory']].map(q, q)[0])).compareTo(quantity('32Mi')) >= 0"
                type: object
                x-kubernetes-validations:
                - fieldPath: .requests
                  message: "a request is larger than its limit: raise the limit"
                  reason: FieldValueForbidden
                  rule: "!has(self.requests) || !has(self.limits) || self.requests.all(name, !(name in self.limits) || !isQuantity(string([self.limits[name]].map(q, q)[0])) || !isQuantity(string([self.requests[name]].map(q, q)[0])) || quantity(string([self.limits[name]].map(q, q)[0])).compareTo(quantity(string([self.requests[name]].map(q, q)[0]))) >= 0)"
              secrets:
                description: |-
                  The Secrets of this namespace that connectors may read, as `${secret:/secrets/NAME:KEY}`. A change of
                  one restarts the workers.
                items:
                  maxLength: 253
                  minLength: 1
                  type: string
                maxItems: 64
                type: array
                x-kubernetes-list-type: set
              serviceAccountName:
                description: The pods' ServiceAccount, for connectors that use a cloud's workload identity.
                maxLength: 253
                minLength: 1
                type: string
              statusStorageTopic:
                description: The topic of the connectors' states. Defaults to the group with the suffix `.status`.
                maxLength: 249
                minLength: 1
                type: string
              template:
                description: Additions to the workers' pods, such as tolerations, variables or volumes.
                properties:
                  metadata:
                    description: Labels and annotations of the pods.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Additional annotations.
                        maxProperties: 64
                        type: object
                      labels:
                        additionalProperties:
                          type: string
                        description: Additional labels.
                        maxProperties: 64
                        type: object
                    type: object
                  pod:
                    description: "Always refused, because a template is a Kubernetes pod template: move labels and annotations to template.metadata, and the other fields to template.spec."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    x-kubernetes-validations:
                    - message: "a template is a Kubernetes pod template: move labels and annotations to template.metadata, and the other fields to template.spec"
                      reason: FieldValueForbidden
                      rule: "false"
                  spec:
                    description: Fields of a Kubernetes pod spec, which are merged into the operator's as a strategic merge patch.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                type: object
              tolerations:
                description: "Always refused, because this field belongs in the pod template: move it to template.spec.tolerations."
                items:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                maxItems: 64
                type: array
                x-kubernetes-validations:
                - message: "this field belongs in the pod template: move it to template.spec.tolerations"
                  reason: FieldValueForbidden
                  rule: "false"
              topologySpreadConstraints:
                description: "Always refused, because this field belongs in the pod template: move it to template.spec.topologySpreadConstraints."
                items:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                maxItems: 64
                type: array
                x-kubernetes-validations:
                - message: "this field belongs in the pod template: move it to template.spec.topologySpreadConstraints"
                  reason: FieldValueForbidden
                  rule: "false"
              user:
                description: |-
                  Name of the `KafkaUser` in this namespace as which the workers and their connectors log in. Without
                  it, they use a listener without authentication.
                maxLength: 253
                minLength: 1
                type: string
            required:
            - cluster
            type: object
          status:
            default: {}
            description: Observed state of a `KafkaConnect`.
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
                description: The `KafkaExternalCluster` that has these topics. While it is set, `spec.cluster` can be changed.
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
                description: The workers' group, once they have been created.
                type: string
              image:
                description: The image of new worker pods.
                type: string
              observedGeneration:
                default: -1
                description: The `metadata.generation` that this status is based on; -1 until the first reconciliation.
                format: int64
                type: integer
              readyReplicas:
                description: Number of workers that are ready.
                format: int32
                type: integer
              replicas:
                description: Number of worker pods.
                format: int32
                type: integer
              restSecret:
                description: The Secret whose `ca.crt`, `tls.crt` and `tls.key` a client of the REST API needs.
                type: string
              selector:
                description: The label selector of the pods, for autoscalers.
                type: string
              storageTopics:
                description: Their topics of configs, offsets and states.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              url:
                description: The URL of the REST API inside Kubernetes.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .metadata.name
          message: "the name is part of the workers' host names: use at most 44 lower-case letters, digits and '-', starting with a letter"
          reason: FieldValueForbidden
          rule: self.metadata.name.matches('^[a-z][-a-z0-9]{0,43}$')
        - fieldPath: .spec.cluster
          message: "the workers would lose their connectors and offsets: restore the previous value, or delete and create the KafkaConnect"
          reason: FieldValueForbidden
          rule: "(has(self.spec.cluster) ? self.spec.cluster : '') == (has(oldSelf.spec.cluster) ? oldSelf.spec.cluster : '') || !has(oldSelf.status) || !has(oldSelf.status.groupId) || has(oldSelf.status.externalCluster)"
        - fieldPath: .spec.clusterNamespace
          message: "the workers would lose their connectors and offsets: restore the previous value, or delete and create the KafkaConnect"
          reason: FieldValueForbidden
          rule: "(has(self.spec.clusterNamespace) ? self.spec.clusterNamespace : '') == (has(oldSelf.spec.clusterNamespace) ? oldSelf.spec.clusterNamespace : '') || !has(oldSelf.status) || !has(oldSelf.status.groupId) || has(oldSelf.status.externalCluster)"
        - fieldPath: .spec.groupId
          message: "the workers would lose their connectors and offsets: restore the previous value, or delete and create the KafkaConnect"
          reason: FieldValueForbidden
          rule: "(has(self.spec.groupId) ? self.spec.groupId : '') == (has(oldSelf.spec.groupId) ? oldSelf.spec.groupId : '') || !has(oldSelf.status) || !has(oldSelf.status.groupId)"
        - fieldPath: .spec.configStorageTopic
          message: "the workers would lose their connectors and offsets: restore the previous value, or delete and create the KafkaConnect"
          reason: FieldValueForbidden
          rule: "(has(self.spec.configStorageTopic) ? self.spec.configStorageTopic : '') == (has(oldSelf.spec.configStorageTopic) ? oldSelf.spec.configStorageTopic : '') || !has(oldSelf.status) || !has(oldSelf.status.groupId)"
        - fieldPath: .spec.offsetStorageTopic
          message: "the workers would lose their connectors and offsets: restore the previous value, or delete and create the KafkaConnect"
          reason: FieldValueForbidden
          rule: "(has(self.spec.offsetStorageTopic) ? self.spec.offsetStorageTopic : '') == (has(oldSelf.spec.offsetStorageTopic) ? oldSelf.spec.offsetStorageTopic : '') || !has(oldSelf.status) || !has(oldSelf.status.groupId)"
        - fieldPath: .spec.statusStorageTopic
          message: "the workers would lose their connectors and offsets: restore the previous value, or delete and create the KafkaConnect"
          reason: FieldValueForbidden
          rule: "(has(self.spec.statusStorageTopic) ? self.spec.statusStorageTopic : '') == (has(oldSelf.spec.statusStorageTopic) ? oldSelf.spec.statusStorageTopic : '') || !has(oldSelf.status) || !has(oldSelf.status.groupId)"
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.selector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
