# Generated from the types in operator/api: cargo run --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkaexternalclusters.ottla.dev
spec:
  group: ottla.dev
  names:
    categories:
    - ottla
    kind: KafkaExternalCluster
    listKind: KafkaExternalClusterList
    plural: kafkaexternalclusters
    shortNames:
    - okec
    singular: kafkaexternalcluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.mode
      name: Mode
      type: string
    - jsonPath: .status.brokers
      name: Brokers
      type: integer
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .spec.bootstrapServers
      name: Bootstrap
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A Kafka cluster that Ottla does not run.
        properties:
          metadata:
            properties:
              name:
                maxLength: 253
                type: string
            type: object
          spec:
            description: |-
              How to reach an existing Kafka cluster, and what resources may do there. Its Secrets need the label
              `ottla.dev/mirror-credentials: "true"`.
            properties:
              adoptionNamespaces:
                description: |-
                  Those of `topicNamespaces` that may also adopt topics which they never owned, and so change or delete any topic
                  that has no `KafkaTopic`. `*` allows it to all of them.
                items:
                  maxLength: 63
                  minLength: 1
                  type: string
                maxItems: 100
                type: array
                x-kubernetes-list-type: set
              allowDeletion:
                description: What the operator may delete. By default it deletes nothing.
                items:
                  description: |-
                    What the operator can be allowed to delete in an external cluster.
                    Topics: The topic of a deleted `KafkaTopic`.
                    Configs: The configs of a topic or group that its resource does not list.
                    Users: The credentials, ACLs and quotas that a `KafkaUser` no longer declares.
                    Schemas: The subject of a deleted `KafkaSchema`.
                  enum:
                  - Topics
                  - Configs
                  - Users
                  - Schemas
                  type: string
                maxItems: 4
                type: array
                x-kubernetes-list-type: set
              authentication:
                description: The operator's login.
                properties:
                  accessKeyId:
                    description: "For `aws-iam`: the ID of an access key. A pod's own AWS identity is never used."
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
                  certificate:
                    description: "For `tls`: the client certificate with its chain, in PEM."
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
                  kdcs:
                    description: |-
                      For `kerberos`: the realm's key distribution centers (KDCs), as `host` or `host:port`. The default port is
                      TCP 88.
                    items:
                      maxLength: 260
                      minLength: 1
                      type: string
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  key:
                    description: "For `tls`: the private key, in PEM."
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
                  keytab:
                    description: "For `kerberos`: the keytab with the principal's keys."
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
                  password:
                    description: "For SCRAM and PLAIN: the password."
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
                  principal:
                    description: "For `kerberos`: the principal to log in as, with its realm, such as `mirror@EXAMPLE.COM`."
                    maxLength: 1024
                    minLength: 1
                    type: string
                  region:
                    description: "For `aws-iam`: the brokers' region, such as `eu-west-1`. Defaults to the one in their host names."
                    maxLength: 64
                    minLength: 1
                    type: string
                  roleArn:
                    description: "For `aws-iam`: a role to assume with the access key, for example in the cluster's account."
                    maxLength: 2048
                    minLength: 1
                    type: string
                  secretAccessKey:
                    description: "For `aws-iam`: the secret of that key."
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
                  serviceKdcs:
                    description: "For `kerberos`: the KDCs of `serviceRealm`."
                    items:
                      maxLength: 260
                      minLength: 1
                      type: string
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  serviceName:
                    description: "For `kerberos`: the first part of the brokers' principals. Defaults to `kafka`."
                    maxLength: 64
                    minLength: 1
                    type: string
                  serviceRealm:
                    description: |-
                      For `kerberos`: the realm of the brokers' principals, if it is not that of `principal`. It must trust that realm
                      directly.
                    maxLength: 255
                    minLength: 1
                    type: string
                  sessionToken:
                    description: "For `aws-iam`: the session token, if the key is temporary."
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
                  type:
                    description: |-
                      The type of credentials.
                      scram-sha-512: SASL SCRAM-SHA-512.
                      scram-sha-256: SASL SCRAM-SHA-256.
                      plain: SASL PLAIN.
                      tls: A client certificate.
                      kerberos: SASL GSSAPI, with a keytab.
                      aws-iam: SASL AWS_MSK_IAM, for Amazon MSK.
                    enum:
                    - scram-sha-512
                    - scram-sha-256
                    - plain
                    - tls
                    - kerberos
                    - aws-iam
                    type: string
                  username:
                    description: "For SCRAM and PLAIN: the user name."
                    maxLength: 1024
                    minLength: 1
                    type: string
                required:
                - type
                type: object
                x-kubernetes-validations:
                - message: the type tls takes certificate and key, and neither username nor password
                  reason: FieldValueForbidden
                  rule: self.type != 'tls' || has(self.certificate) && has(self.key) && !has(self.username) && !has(self.password)
                - message: SCRAM and PLAIN take username and password, and neither certificate nor key
                  reason: FieldValueForbidden
                  rule: self.type in ['tls', 'kerberos', 'aws-iam'] || has(self.username) && has(self.password) && !has(self.certificate) && !has(self.key)
                - message: the type kerberos takes principal, keytab and kdcs, and no username, password, certificate or key
                  reason: FieldValueForbidden
                  rule: self.type != 'kerberos' || has(self.principal) && has(self.keytab) && has(self.kdcs) && !has(self.username) && !has(self.password) && !has(self.certificate) && !has(self.key)
                - message: "principal, keytab, serviceName and kdcs apply only to the type kerberos: remove them"
                  reason: FieldValueForbidden
                  rule: self.type == 'kerberos' || !(has(self.principal) || has(self.keytab) || has(self.serviceName) || has(self.kdcs))
                - fieldPath: .principal
                  message: add the realm, as in mirror@EXAMPLE.COM
                  reason: FieldValueForbidden
                  rule: "!has(self.principal) || self.principal.contains('@') && !self.principal.endsWith('@')"
                - fieldPath: .serviceName
                  message: "use only the first part of the brokers' principals, such as kafka: letters, digits, '.', '_' and '-'"
                  reason: FieldValueForbidden
                  rule: "!has(self.serviceName) || self.serviceName.matches('^[A-Za-z0-9._-]*$')"
                - fieldPath: .kdcs
                  message: write one host or host:port in each entry, as in kdc.example.com:88
                  reason: FieldValueForbidden
                  rule: "!has(self.kdcs) || self.kdcs.all(kdc, kdc.matches('^([A-Za-z0-9._-]+|\\\\[[0-9A-Fa-f:.]+\\\\])(:[0-9]{1,5})?$'))"
                - message: set serviceRealm and serviceKdcs together, and only for the type kerberos
                  reason: FieldValueForbidden
                  rule: has(self.serviceRealm) == has(self.serviceKdcs) && (self.type == 'kerberos' || !has(self.serviceRealm))
                - fieldPath: .serviceRealm
                  message: "use the name of one realm, such as EXAMPLE.COM: letters, digits, '.', '_' and '-'"
                  reason: FieldValueForbidden
                  rule: "!has(self.serviceRealm) || self.serviceRealm.matches('^[A-Za-z0-9._-]*$')"
                - fieldPath: .serviceKdcs
                  message: write one host or host:port in each entry, as in kdc.example.com:88
                  reason: FieldValueForbidden
                  rule: "!has(self.serviceKdcs) || self.serviceKdcs.all(kdc, kdc.matches('^([A-Za-z0-9._-]+|\\\\[[0-9A-Fa-f:.]+\\\\])(:[0-9]{1,5})?$'))"
                - message: the type aws-iam takes accessKeyId and secretAccessKey, and no username, password, certificate or key
                  reason: FieldValueForbidden
                  rule: self.type != 'aws-iam' || has(self.accessKeyId) && has(self.secretAccessKey) && !has(self.username) && !has(self.password) && !has(self.certificate) && !has(self.key)
                - message: "accessKeyId, secretAccessKey, sessionToken, region and roleArn apply only to the type aws-iam: remove them"
                  reason: FieldValueForbidden
                  rule: self.type == 'aws-iam' || !(has(self.accessKeyId) || has(self.secretAccessKey) || has(self.sessionToken) || has(self.region) || has(self.roleArn))
                - fieldPath: .region
                  message: use the name of one region, such as eu-west-1
                  reason: FieldValueForbidden
                  rule: "!has(self.region) || self.region.matches('^[a-z]+(-[a-z]+)+-[0-9]+$')"
                - fieldPath: .roleArn
                  message: use the ARN of a role, such as arn:aws:iam::111122223333:role/mirror
                  reason: FieldValueForbidden
                  rule: "!has(self.roleArn) || self.roleArn.startsWith('arn:') && self.roleArn.contains(':role/')"
              bootstrapServers:
                description: Addresses of the cluster, as `host:port`, separated by commas.
                maxLength: 4096
                minLength: 1
                type: string
              mirrorNamespaces:
                description: |-
                  Other namespaces whose `KafkaMirrorLink` resources are allowed to use this cluster, each limited to the topics
                  and groups with its prefixes.
                items:
                  description: Allows the `KafkaMirrorLink` resources of another namespace to use this cluster.
                  properties:
                    access:
                      description: |-
                        What the links may do: use the cluster as a source (`Read`) or a target (`Write`), and make its topics
                        read-only during a promotion (`Fence`). The credentials for `Write` also have the rights of `Read` and
                        `Fence`.
                      items:
                        description: |-
                          What the links of another namespace may do with a cluster.
                          Read: Use the cluster as a source.
                          Write: Use the cluster as a target.
                          Fence: Make the topics of a source read-only during a promotion.
                        enum:
                        - Read
                        - Write
                        - Fence
                        type: string
                      maxItems: 3
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    namespace:
                      description: Name of the namespace.
                      maxLength: 63
                      minLength: 1
                      type: string
                    prefixes:
                      description: |-
                        The topics and groups that the links use, as they are named in this cluster, must start with one of
                        these prefixes. The empty prefix `""` allows all names.
                      items:
                        maxLength: 200
                        type: string
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                  required:
                  - namespace
                  - prefixes
                  - access
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .namespace
                    message: "use the name of one namespace: lower-case letters, digits and '-'"
                    reason: FieldValueForbidden
                    rule: self.__namespace__.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')
                  - fieldPath: .prefixes
                    message: "a prefix is literal text, not a pattern: use letters, digits, '.', '_' and '-', or \"\" for all names"
                    reason: FieldValueForbidden
                    rule: self.prefixes.all(prefix, prefix.matches('^[A-Za-z0-9._-]*$'))
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - namespace
                x-kubernetes-list-type: map
              mode:
                description: |-
                  Whether the operator writes to the cluster. A new resource must set it, best to `Observe` at first. An existing one
                  without it is managed.
                  Manage: Resources create what is missing, and change what they have created or adopted.
                  Observe: Resources report their differences, and nothing is written.
                enum:
                - Manage
                - Observe
                type: string
              reservedUsers:
                description: Users that no `KafkaUser` may change, such as the cluster's super users. The operator's login is always reserved.
                items:
                  maxLength: 1024
                  minLength: 1
                  type: string
                maxItems: 100
                type: array
                x-kubernetes-list-type: set
              schemaRegistry:
                description: The registry of the cluster's `KafkaSchema` resources.
                properties:
                  ca:
                    description: The CA certificates to trust, in PEM. Defaults to the public certificate authorities.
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
                  password:
                    description: The password of `username`.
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
                  url:
                    description: The base URL, such as `https://registry.example.com:8081`.
                    maxLength: 1024
                    minLength: 1
                    type: string
                  username:
                    description: The user name for HTTP Basic authentication.
                    maxLength: 1024
                    minLength: 1
                    type: string
                required:
                - url
                type: object
                x-kubernetes-validations:
                - fieldPath: .url
                  message: use one URL that starts with https:// or http://, without a login or a query
                  reason: FieldValueForbidden
                  rule: self.url.matches('^https?://[^@,?# ]+$')
                - message: set username and password together
                  reason: FieldValueForbidden
                  rule: has(self.username) == has(self.password)
              tls:
                description: Connect with TLS. `{}` trusts the public certificate authorities.
                properties:
                  ca:
                    description: The CA certificates to trust, in PEM.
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
                type: object
              topicNamespaces:
                description: |-
                  Other namespaces whose `KafkaTopic` and `KafkaSchema` resources are allowed to reference this cluster.
                  `*` allows all namespaces.
                items:
                  maxLength: 63
                  minLength: 1
                  type: string
                maxItems: 100
                type: array
                x-kubernetes-list-type: set
              topicPolicies:
                description: Rules for what `KafkaTopic` resources may create, change and delete. They do not limit other clients.
                items:
                  description: Rules for the topics with some prefixes. An existing violation may stay or shrink, but not grow.
                  properties:
                    action:
                      description: |-
                        What happens to a request that violates the policy. If not set, `Deny`.
                        Deny: The request is refused.
                        Warn: The request succeeds, and the violation is reported.
                      enum:
                      - Deny
                      - Warn
                      type: string
                    allowDeletion:
                      description: |-
                        If false, requests to delete topics or records are refused, and a deleted `KafkaTopic` keeps its topic. So is every
                        change of configs or their defaults after which a topic keeps less, unless `config` has a `min` or `oneOf` that
                        allows the new value. The retention that a topic has still applies. Defaults to true.
                      type: boolean
                    config:
                      description: Limits for the effective values of topic configs, including those from broker defaults.
                      items:
                        description: The allowed values of a topic config.
                        properties:
                          max:
                            description: The highest allowed value. A retention of -1 is unlimited, and exceeds every maximum.
                            format: int64
                            type: integer
                          min:
                            description: The lowest allowed value.
                            format: int64
                            type: integer
                          name:
                            description: Name of the topic config, for example `retention.ms`.
                            maxLength: 128
                            minLength: 1
                            type: string
                          oneOf:
                            description: The only allowed values. Put booleans, decimals and comma-separated lists in quotes.
                            items:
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
                            maxItems: 32
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - name
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .min
                          message: "min is above max, so no value is allowed: lower min or raise max"
                          reason: FieldValueForbidden
                          rule: "!has(self.min) || !has(self.max) || self.min <= self.max"
                        - message: "this entry limits nothing: set min, max or oneOf"
                          reason: FieldValueForbidden
                          rule: has(self.min) || has(self.max) || has(self.oneOf) && size(self.oneOf) > 0
                      maxItems: 64
                      type: array
                      x-kubernetes-list-map-keys:
                      - name
                      x-kubernetes-list-type: map
                    exceptPattern:
                      description: |-
                        A regular expression. Topics whose whole name matches it are exempt from `namePattern`, `config` and
                        `allowDeletion`.
                      maxLength: 512
                      minLength: 1
                      type: string
                    name:
                      description: Name of the policy, which refusals and metrics show.
                      maxLength: 63
                      minLength: 1
                      type: string
                    namePattern:
                      description: A regular expression that the whole name of a new topic must match.
                      maxLength: 512
                      minLength: 1
                      type: string
                    partitions:
                      description: Number of partitions of each topic.
                      properties:
                        max:
                          description: The highest allowed count.
                          maximum: 1000000
                          minimum: 1
                          type: integer
                        min:
                          description: The lowest allowed count.
                          maximum: 1000000
                          minimum: 1
                          type: integer
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .min
                        message: "min is above max, so no value is allowed: lower min or raise max"
                        reason: FieldValueForbidden
                        rule: "!has(self.min) || !has(self.max) || self.min <= self.max"
                    prefixes:
                      description: The policy applies to topics whose names start with one of these. If not set, to all topics.
                      items:
                        maxLength: 200
                        minLength: 1
                        type: string
                      maxItems: 16
                      type: array
                      x-kubernetes-list-type: set
                    replicas:
                      description: Replication factor of each topic.
                      properties:
                        max:
                          description: The highest allowed count.
                          maximum: 1000000
                          minimum: 1
                          type: integer
                        min:
                          description: The lowest allowed count.
                          maximum: 1000000
                          minimum: 1
                          type: integer
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .min
                        message: "min is above max, so no value is allowed: lower min or raise max"
                        reason: FieldValueForbidden
                        rule: "!has(self.min) || !has(self.max) || self.min <= self.max"
                    totals:
                      description: Limits for all topics of the policy together.
                      properties:
                        partitions:
                          description: The most partitions, not counting replicas.
                          maximum: 1000000000
                          minimum: 0
                          type: integer
                        topics:
                          description: The most topics.
                          maximum: 1000000000
                          minimum: 0
                          type: integer
                      type: object
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .name
                    message: use lower-case letters, digits and '-', starting and ending with a letter or digit
                    reason: FieldValueForbidden
                    rule: self.name.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')
                  - fieldPath: .prefixes
                    message: "a prefix is literal text, not a pattern: use letters, digits, '.', '_' and '-'"
                    reason: FieldValueForbidden
                    rule: "!has(self.prefixes) || self.prefixes.all(prefix, prefix.matches('^[A-Za-z0-9._-]+$'))"
                maxItems: 64
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              userNamespaces:
                description: |-
                  Other namespaces whose `KafkaUser`, `KafkaTopic`, `KafkaGroup` and `KafkaSchema` resources are allowed
                  to reference this cluster, each limited to names with its prefixes.
                items:
                  description: Allows another namespace to have `KafkaUser` and `KafkaTopic` resources of this cluster.
                  properties:
                    allowRestores:
                      description: |-
                        If true, the namespace's `KafkaTopic` resources may restore topics and group offsets with these prefixes. The
                        backup also has deleted records, and the topics of whoever used the prefixes before.
                      type: boolean
                    maxQuotas:
                      description: The highest quotas of each of the namespace's users. A user that sets no quota gets the maximum.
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
                    maxUsers:
                      description: The most users that the namespace may have in this cluster. Lowering it revokes no user.
                      maximum: 1000000
                      minimum: 0
                      type: integer
                    namespace:
                      description: Name of the namespace.
                      maxLength: 63
                      minLength: 1
                      type: string
                    prefixes:
                      description: |-
                        The names of the namespace's users and topics, and the resources of its ACLs, must start with one of
                        these prefixes.
                      items:
                        maxLength: 200
                        minLength: 1
                        type: string
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                  required:
                  - namespace
                  - prefixes
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .namespace
                    message: "use the name of one namespace: lower-case letters, digits and '-'"
                    reason: FieldValueForbidden
                    rule: self.__namespace__.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')
                  - fieldPath: .prefixes
                    message: "a prefix is literal text, not a pattern: use letters, digits, '.', '_' and '-'"
                    reason: FieldValueForbidden
                    rule: self.prefixes.all(prefix, prefix.matches('^[A-Za-z0-9._-]+$'))
                maxItems: 100
                type: array
                x-kubernetes-list-map-keys:
                - namespace
                x-kubernetes-list-type: map
            required:
            - bootstrapServers
            type: object
            x-kubernetes-validations:
            - fieldPath: .bootstrapServers
              message: use host:port, separated by commas, as in kafka-0.example.com:9092,kafka-1.example.com:9092
              reason: FieldValueForbidden
              rule: (self.bootstrapServers + ',').matches('^( *([A-Za-z0-9._-]+|\\[[0-9A-Fa-f:.]+\\]):[0-9]{1,5} *,)+$')
            - fieldPath: .tls
              message: "a client certificate needs TLS: set tls, if only to {}"
              reason: FieldValueForbidden
              rule: "!has(self.authentication) || self.authentication.type != 'tls' || has(self.tls)"
            - fieldPath: .tls
              message: "the type aws-iam needs TLS: set tls, if only to {}"
              reason: FieldValueForbidden
              rule: "!has(self.authentication) || self.authentication.type != 'aws-iam' || has(self.tls)"
            - fieldPath: .mode
              message: "without a mode the operator would begin to write: keep Observe, or set Manage"
              reason: FieldValueForbidden
              rule: has(self.mode) || !has(oldSelf.mode) || oldSelf.mode != 'Observe'
            - fieldPath: .mode
              message: "choose a mode: Observe, in which the operator writes nothing and reports the differences, or Manage"
              optionalOldSelf: true
              reason: FieldValueForbidden
              rule: oldSelf.hasValue() || has(self.mode)
          status:
            default: {}
            description: Observed state of a `KafkaExternalCluster`.
            properties:
              brokers:
                description: Number of brokers. It is absent while the cluster is not ready.
                format: int32
                type: integer
              certificates:
                description: The certificates of `spec.tls.ca` in PEM format, for clients that may not read its Secret.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              clusterId:
                description: Kafka cluster ID at the first connection. The operator refuses a cluster with another ID.
                type: string
              conditions:
                description: |-
                  Status conditions. `Ready` is always present, `Reconciling` while the brokers do not respond, and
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
              observedGeneration:
                default: -1
                description: The `metadata.generation` that this status is based on; -1 until the first reconciliation.
                format: int64
                type: integer
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
