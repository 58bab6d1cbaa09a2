# Generated from the types in operator/api: cargo run --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkausers.ottla.dev
spec:
  group: ottla.dev
  names:
    categories:
    - ottla
    kind: KafkaUser
    listKind: KafkaUserList
    plural: kafkausers
    shortNames:
    - oku
    singular: kafkauser
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.cluster
      name: Cluster
      type: string
    - jsonPath: .spec.authentication.type
      name: Authentication
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.username
      name: User
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A user of a Kafka cluster.
        properties:
          metadata:
            properties:
              name:
                maxLength: 253
                type: string
            type: object
          spec:
            description: Desired state of a Kafka user.
            properties:
              adopt:
                default: false
                description: |-
                  If true, the resource takes over a principal that already has credentials, ACLs or quotas in Kafka,
                  and replaces those that this spec declares. It has an effect only in the cluster's own namespace.
                type: boolean
              authentication:
                description: |-
                  How the user authenticates. Without it, the operator manages no credentials and writes no Secret, as
                  for a user of a `kerberos` or `oauth` listener.
                properties:
                  password:
                    description: "For SCRAM: the source of the password. Without it, the operator generates one."
                    properties:
                      valueFrom:
                        description: Where the password is stored.
                        properties:
                          secretKeyRef:
                            description: A key of a Secret in this resource's namespace.
                            properties:
                              key:
                                description: Key in the Secret.
                                maxLength: 253
                                minLength: 1
                                type: string
                              name:
                                description: Name of the Secret.
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - name
                            - key
                            type: object
                            x-kubernetes-validations:
                            - fieldPath: .name
                              message: "use the name of a Secret in this namespace: lower-case letters, digits, '-' and '.'"
                              reason: FieldValueForbidden
                              rule: self.name.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$')
                        required:
                        - secretKeyRef
                        type: object
                    required:
                    - valueFrom
                    type: object
                  renewalDays:
                    description: "For `tls`: how many days before it expires a certificate is renewed. Defaults to 30."
                    maximum: 3649
                    minimum: 1
                    type: integer
                  serviceAccountName:
                    description: |-
                      For `service-account`: a ServiceAccount in this resource's namespace. The principal is
                      `User:system:serviceaccount:<namespace>:<name>`. Immutable once the user exists.
                    maxLength: 253
                    minLength: 1
                    type: string
                  type:
                    description: |-
                      The type of credentials.
                      scram-sha-512: A password for SASL SCRAM-SHA-512 and PLAIN.
                      scram-sha-256: A password for SASL SCRAM-SHA-256 and PLAIN.
                      tls: A client certificate that the operator issues from the cluster's clients CA.
                      tls-external: A client certificate that is issued elsewhere. The operator writes no Secret.
                      service-account: The projected token of a pod's ServiceAccount. The Secret has the address and the CA, and no credential.
                    enum:
                    - scram-sha-512
                    - scram-sha-256
                    - tls
                    - tls-external
                    - service-account
                    type: string
                  validityDays:
                    description: |-
                      For `tls`: the number of days for which a certificate is valid. Defaults to 365; set it together
                      with `renewalDays`.
                    maximum: 3650
                    minimum: 2
                    type: integer
                required:
                - type
                type: object
                x-kubernetes-validations:
                - fieldPath: .password
                  message: "only scram-sha-512 and scram-sha-256 have a password: remove the field"
                  reason: FieldValueForbidden
                  rule: "!has(self.password) || self.type in ['scram-sha-512', 'scram-sha-256']"
                - message: "the type service-account needs serviceAccountName, and no other type has it: set both or neither"
                  reason: FieldValueForbidden
                  rule: (self.type == 'service-account') == has(self.serviceAccountName)
                - fieldPath: .serviceAccountName
                  message: "use the name of a ServiceAccount in this namespace: lower-case letters, digits, '-' and '.'"
                  reason: FieldValueForbidden
                  rule: "!has(self.serviceAccountName) || self.serviceAccountName.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$')"
                - fieldPath: .validityDays
                  message: "only the type tls has validityDays and renewalDays: remove them"
                  reason: FieldValueForbidden
                  rule: self.type == 'tls' || !has(self.validityDays) && !has(self.renewalDays)
                - fieldPath: .renewalDays
                  message: set both validityDays and renewalDays or neither, and make renewalDays the smaller
                  reason: FieldValueForbidden
                  rule: has(self.validityDays) == has(self.renewalDays) && (!has(self.renewalDays) || self.renewalDays < self.validityDays)
              authorization:
                description: All ACLs of the user. Without it, the operator does not manage the user's ACLs.
                properties:
                  acls:
                    description: All ACLs of the user. The operator deletes any other ACL of the user's principal.
                    items:
                      description: Allows or denies operations on the resources that match a pattern.
                      properties:
                        host:
                          description: |-
                            The IP address of the client, as the broker sees it. Defaults to `*`, every address. A subnet such as
                            `10.0.0.0/8` needs `metadata.version` 32.
                          maxLength: 49
                          minLength: 1
                          type: string
                        operations:
                          description: The operations.
                          items:
                            description: |-
                              An operation on a resource.
                              Read: Consume from a topic, or be a member of a group.
                              Write: Produce to a topic, or use a transactional ID.
                              Create: Create topics.
                              Delete: Delete a topic, its records or a group.
                              Alter: Add partitions to a topic; on the cluster, change ACLs, credentials and assignments.
                              Describe: Read metadata and offsets.
                              ClusterAction: Send the requests that brokers send to each other.
                              AlterConfigs: Change configuration.
                              DescribeConfigs: Read configuration.
                              IdempotentWrite: Produce idempotently, which `Write` on any topic also allows.
                              CreateTokens: Create delegation tokens that log in as a `user`.
                              DescribeTokens: Read the delegation tokens of a `user`, including their passwords.
                              All: Every operation.
                            enum:
                            - Read
                            - Write
                            - Create
                            - Delete
                            - Alter
                            - Describe
                            - ClusterAction
                            - AlterConfigs
                            - DescribeConfigs
                            - IdempotentWrite
                            - CreateTokens
                            - DescribeTokens
                            - All
                            type: string
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        resource:
                          description: The resources that the rule applies to.
                          properties:
                            name:
                              description: A name, a prefix, or `*` for all resources of the type. The type `cluster` has no name.
                              maxLength: 255
                              minLength: 1
                              type: string
                            patternType:
                              description: |-
                                How `name` is compared. Defaults to `literal`.
                                literal: The resource has exactly this name.
                                prefix: The resource's name starts with this name.
                                prefixed: The same as `prefix`.
                              enum:
                              - literal
                              - prefix
                              - prefixed
                              type: string
                            type:
                              description: |-
                                The type of the resources.
                                topic: Topics.
                                group: Consumer groups.
                                cluster: The cluster.
                                transactionalId: Transactional IDs.
                                delegationToken: Delegation tokens, by their IDs.
                                user: Users as the owners of delegation tokens, with names such as `User:alice`.
                              enum:
                              - topic
                              - group
                              - cluster
                              - transactionalId
                              - delegationToken
                              - user
                              type: string
                          required:
                          - type
                          type: object
                          x-kubernetes-validations:
                          - fieldPath: .name
                            message: set a name, a prefix, or '*' for all resources of the type
                            reason: FieldValueForbidden
                            rule: self.type == 'cluster' || has(self.name)
                          - fieldPath: .name
                            message: "the name of a user resource is a principal: write it as User:alice, or use '*'"
                            reason: FieldValueForbidden
                            rule: self.type != 'user' || !has(self.name) || self.name == '*' || self.name.startsWith('User:')
                          - fieldPath: .name
                            message: "there is only one cluster: remove name and patternType"
                            reason: FieldValueForbidden
                            rule: self.type != 'cluster' || (!has(self.patternType) || self.patternType == 'literal') && (!has(self.name) || self.name == 'kafka-cluster')
                        type:
                          description: |-
                            Whether the rule allows or denies. Defaults to `allow`.
                            allow: The operations are allowed.
                            deny: The operations are denied, even if another ACL allows them.
                          enum:
                          - allow
                          - deny
                          type: string
                      required:
                      - resource
                      - operations
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .host
                        message: "use one IP address, a subnet such as 10.0.0.0/8, or '*': Kafka does not match host names"
                        reason: FieldValueForbidden
                        rule: "!has(self.host) || self.host == '*' || isIP(self.host) || isCIDR(self.host)"
                    maxItems: 1000
                    type: array
                    x-kubernetes-list-type: atomic
                  type:
                    description: |-
                      The authorizer.
                      simple: Kafka's ACLs.
                    enum:
                    - simple
                    type: string
                required:
                - type
                type: object
              cluster:
                description: |-
                  Name of the `KafkaCluster` or `KafkaExternalCluster` that the user belongs to. Immutable once the user
                  exists in a `KafkaCluster`.
                maxLength: 253
                minLength: 1
                type: string
              clusterNamespace:
                description: |-
                  Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must grant this
                  resource's namespace in its `spec.userNamespaces`. Immutable once the user exists.
                maxLength: 63
                minLength: 1
                type: string
              deletionPolicy:
                description: |-
                  With `Retain`, deleting the resource releases the user from Git: it keeps its password, certificates, ACLs and
                  quotas. It has an effect only in the cluster's own namespace. Defaults to `Delete`.
                  Retain: The data is kept, and can be used again if the resource is recreated.
                  Delete: The data is deleted.
                enum:
                - Retain
                - Delete
                type: string
              expectsPassword:
                description: |-
                  If true, the user logs in with a SCRAM password that is set by other means, and is not ready while Kafka has
                  none. `ottla export` sets it, because it cannot export a password. It has no effect beside `authentication`.
                type: boolean
              listener:
                description: |-
                  Name of the listener whose address and CA certificates the Secret contains. Defaults to a listener
                  that accepts the user's type of authentication, preferring internal listeners and TLS.
                maxLength: 63
                minLength: 1
                type: string
              principalType:
                description: |-
                  With `Group`, the resource holds the ACLs of the identity provider's group `userName`, which apply to every
                  user whose token lists it in the `groupsClaim` of a listener. Only the cluster's own namespace may declare a
                  group. Defaults to `User`. Immutable once the user exists.
                  User: One user.
                  Group: A group of an identity provider. It has no credentials and no quotas.
                enum:
                - User
                - Group
                type: string
              quotas:
                description: All quotas of the user. Without it, the operator does not manage the user's quotas.
                properties:
                  consumerByteRate:
                    description: Fetched bytes per second.
                    format: int64
                    maximum: 1000000000000
                    minimum: 1
                    type: integer
                  controllerMutationRate:
                    description: Partitions created or deleted per second.
                    type: number
                  producerByteRate:
                    description: Produced bytes per second.
                    format: int64
                    maximum: 1000000000000
                    minimum: 1
                    type: integer
                  requestPercentage:
                    description: Time spent on the user's requests, in percent of one thread.
                    format: int32
                    maximum: 100000
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - fieldPath: .controllerMutationRate
                  message: use a rate above 0, or remove the field for no limit
                  reason: FieldValueForbidden
                  rule: "!has(self.controllerMutationRate) || self.controllerMutationRate > 0.0"
              template:
                description: Metadata for the objects that the operator creates for the user.
                properties:
                  secret:
                    description: The user's Secret.
                    properties:
                      metadata:
                        description: Labels and annotations of the Secret.
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            description: Annotations to add to the Secret.
                            maxProperties: 50
                            type: object
                          labels:
                            additionalProperties:
                              type: string
                            description: Labels to add to the Secret.
                            maxProperties: 50
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .labels
                          message: "the operator sets app.kubernetes.io/managed-by and the labels under ottla.dev/: remove them"
                          reason: FieldValueForbidden
                          rule: "!has(self.labels) || !('app.kubernetes.io/managed-by' in self.labels) && self.labels.all(key, !key.startsWith('ottla.dev/'))"
                        - fieldPath: .annotations
                          message: "the operator uses strimzi.io/force-renew and the annotations under ottla.dev/: remove them"
                          reason: FieldValueForbidden
                          rule: "!has(self.annotations) || !('strimzi.io/force-renew' in self.annotations) && self.annotations.all(key, !key.startsWith('ottla.dev/'))"
                    type: object
                type: object
              userName:
                description: |-
                  Name of the user in Kafka. Defaults to `metadata.name`; set it for a name that is valid in Kafka but
                  not in Kubernetes. With `tls` and `tls-external` it is the certificate's common name. Immutable once
                  the user exists.
                maxLength: 253
                minLength: 1
                type: string
            required:
            - cluster
            type: object
            x-kubernetes-validations:
            - fieldPath: .userName
              message: use printable ASCII characters, without 'User:' at the start and without a space at either end
              reason: FieldValueForbidden
              rule: "!has(self.userName) || has(self.principalType) && self.principalType == 'Group' || self.userName.matches('^[ -~]*$') && !self.userName.startsWith('User:') && !self.userName.startsWith(' ') && !self.userName.endsWith(' ')"
            - fieldPath: .userName
              message: write the group's name as tokens have it, without 'Group:' at the start and without control characters
              reason: FieldValueForbidden
              rule: "!has(self.userName) || !has(self.principalType) || self.principalType != 'Group' || !self.userName.matches('^Group:|\\\\p{Cc}')"
            - fieldPath: .principalType
              message: "a group has only ACLs: remove authentication, quotas and template"
              reason: FieldValueForbidden
              rule: "!has(self.principalType) || self.principalType != 'Group' || !(has(self.authentication) || has(self.quotas) || has(self.template))"
            - fieldPath: .userName
              message: "'*' stands for all users and ANONYMOUS for all unauthenticated clients: use another name"
              reason: FieldValueForbidden
              rule: "!has(self.userName) || !(self.userName in ['*', 'ANONYMOUS'])"
            - fieldPath: .userName
              message: use letters, digits, '.', '_', '@' and '-' in a common name; for any other subject, remove spec.authentication and write the whole subject here
              reason: FieldValueForbidden
              rule: "!has(self.userName) || !has(self.authentication) || !(self.authentication.type in ['tls', 'tls-external']) || self.userName.matches('^[a-zA-Z0-9._@-]*$')"
            - fieldPath: .userName
              message: "the name of this user follows from its namespace and serviceAccountName: remove the field"
              reason: FieldValueForbidden
              rule: "!has(self.userName) || !has(self.authentication) || self.authentication.type != 'service-account'"
            - fieldPath: .listener
              message: "the listener is for the Secret, which only SCRAM, tls and service-account users have: remove the field"
              reason: FieldValueForbidden
              rule: "!has(self.listener) || has(self.authentication) && self.authentication.type != 'tls-external'"
          status:
            default: {}
            description: Observed state of a `KafkaUser`.
            properties:
              certificates:
                description: The unexpired certificates that were issued to the user, oldest first.
                items:
                  description: A client certificate that the operator issued.
                  properties:
                    notAfter:
                      description: Time at which the certificate expires, in RFC 3339 format.
                      type: string
                    revoking:
                      description: |-
                        True from the decision to revoke the certificate until it is on the cluster's list of refused
                        certificates.
                      type: boolean
                    serialNumber:
                      description: The serial number, in hexadecimal.
                      type: string
                  required:
                  - serialNumber
                  - notAfter
                  type: object
                type: array
                x-kubernetes-list-type: atomic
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
              managed:
                description: What this resource owns of the principal, and deletes with it.
                items:
                  description: |-
                    What Kafka stores for a principal.
                    credentials: Its SCRAM credentials.
                    acls: Its ACLs.
                    quotas: Its quotas.
                  enum:
                  - credentials
                  - acls
                  - quotas
                  type: string
                type: array
                x-kubernetes-list-type: set
              observedGeneration:
                default: -1
                description: The `metadata.generation` that this status is based on; -1 until the first reconciliation.
                format: int64
                type: integer
              principalType:
                description: |-
                  `Group` if that principal is a group.
                  User: One user.
                  Group: A group of an identity provider. It has no credentials and no quotas.
                enum:
                - User
                - Group
                type: string
              savedInBackup:
                description: True once the user's credentials have been saved in the cluster's backup, from which its deletion withdraws them.
                type: boolean
              seal:
                description: "Outside the cluster's namespace: the operator's signature of `username`, `managed` and `certificates`."
                type: string
              secret:
                description: Name of the Secret with the user's credentials.
                type: string
              secretVersion:
                description: The `metadata.resourceVersion` of the Secret whose password Kafka has.
                type: string
              username:
                description: Name of the principal that this resource owns, without `User:`. That of a group starts with `Group:`.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .metadata.name
          message: "the common name of a certificate has at most 64 characters: set a shorter one in spec.userName"
          reason: FieldValueForbidden
          rule: "!has(self.spec.authentication) || self.spec.authentication.type != 'tls' || size(has(self.spec.userName) ? self.spec.userName : self.metadata.name) <= 64"
        - fieldPath: .spec.authentication.password.valueFrom.secretKeyRef.name
          message: "the operator writes the Secret that has the user's name: keep the password in another Secret"
          reason: FieldValueForbidden
          rule: "!has(self.spec.authentication) || !has(self.spec.authentication.password) || self.spec.authentication.password.valueFrom.secretKeyRef.name != self.metadata.name"
        - fieldPath: .spec.cluster
          message: "a user cannot move to another cluster: restore the previous value, or create another KafkaUser"
          reason: FieldValueForbidden
          rule: "!has(oldSelf.status) || !has(oldSelf.status.username) || self.spec.cluster == oldSelf.spec.cluster || has(oldSelf.status.externalCluster)"
        - fieldPath: .spec.clusterNamespace
          message: "a user cannot move to another cluster: restore the previous value, or create another KafkaUser"
          reason: FieldValueForbidden
          rule: "!has(oldSelf.status) || !has(oldSelf.status.username) || (has(self.spec.clusterNamespace) ? self.spec.clusterNamespace : '') == (has(oldSelf.spec.clusterNamespace) ? oldSelf.spec.clusterNamespace : '') || has(oldSelf.status.externalCluster)"
        - fieldPath: .spec.principalType
          message: "a user cannot become a group, nor a group a user: restore the previous value, or create another KafkaUser"
          reason: FieldValueForbidden
          rule: "!has(oldSelf.status) || !has(oldSelf.status.username) || (has(self.spec.principalType) && self.spec.principalType == 'Group') == (has(oldSelf.spec.principalType) && oldSelf.spec.principalType == 'Group')"
        - fieldPath: .spec.userName
          message: "a user cannot be renamed: restore the previous name, or create another KafkaUser"
          reason: FieldValueForbidden
          rule: "!has(oldSelf.status) || !has(oldSelf.status.username) || (has(self.spec.userName) ? self.spec.userName : self.metadata.name) == (has(oldSelf.spec.userName) ? oldSelf.spec.userName : self.metadata.name)"
        - fieldPath: .spec.authentication
          message: "a change to or from tls and tls-external changes the user's principal: create another KafkaUser"
          reason: FieldValueForbidden
          rule: "!has(oldSelf.status) || !has(oldSelf.status.username) || (has(self.spec.authentication) && self.spec.authentication.type in ['tls', 'tls-external']) == (has(oldSelf.spec.authentication) && oldSelf.spec.authentication.type in ['tls', 'tls-external'])"
        - fieldPath: .spec.authentication
          message: "a change to, from or of serviceAccountName changes the user's principal: create another KafkaUser"
          reason: FieldValueForbidden
          rule: "!has(oldSelf.status) || !has(oldSelf.status.username) || (has(self.spec.authentication) && has(self.spec.authentication.serviceAccountName) ? self.spec.authentication.serviceAccountName : '') == (has(oldSelf.spec.authentication) && has(oldSelf.spec.authentication.serviceAccountName) ? oldSelf.spec.authentication.serviceAccountName : '')"
    selectableFields:
    - jsonPath: .spec.cluster
    served: true
    storage: true
    subresources:
      status: {}
