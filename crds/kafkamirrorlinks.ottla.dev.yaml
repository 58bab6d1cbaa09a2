# Generated from the types in operator/api: cargo run --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkamirrorlinks.ottla.dev
spec:
  group: ottla.dev
  names:
    categories:
    - ottla
    kind: KafkaMirrorLink
    listKind: KafkaMirrorLinkList
    plural: kafkamirrorlinks
    shortNames:
    - okml
    singular: kafkamirrorlink
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.source.cluster
      name: Source
      priority: 1
      type: string
    - jsonPath: .spec.target.cluster
      name: Target
      priority: 1
      type: string
    - jsonPath: .spec.mode
      name: Mode
      priority: 1
      type: string
    - jsonPath: .status.state
      name: State
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Reason
      type: string
    - jsonPath: .status.lagRecords
      name: Lag-Records
      type: integer
    - jsonPath: .status.lagSeconds
      name: Lag-Seconds
      type: integer
    - jsonPath: .status.groupsSyncedAt
      name: Groups-Synced
      type: date
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: Replication of topics and group offsets from one Kafka cluster to another.
        properties:
          metadata:
            properties:
              name:
                maxLength: 253
                type: string
            type: object
          spec:
            description: Desired state of a mirror link.
            properties:
              acls:
                default:
                  sync: false
                description: Copying of ACLs.
                properties:
                  sync:
                    default: false
                    description: If true, the ACLs of the copied topics and groups are created on the target.
                    type: boolean
                type: object
              configs:
                description: Exceptions to copying the topics' configs.
                properties:
                  exclude:
                    description: Regular expressions for keys that are not copied, in addition to those that depend on the cluster.
                    items:
                      maxLength: 1024
                      minLength: 1
                      type: string
                    maxItems: 256
                    type: array
                  set:
                    additionalProperties:
                      maxLength: 4096
                      maxProperties: 0
                      x-kubernetes-preserve-unknown-fields: true
                    description: Configs to set on every copy, in place of the source's values.
                    maxProperties: 100
                    type: object
                type: object
              groups:
                default:
                  exclude:
                  - console-consumer-.*
                  include:
                  - .*
                  intervalSeconds: 5
                description: The consumer groups whose offsets are copied.
                properties:
                  exclude:
                    default:
                    - console-consumer-.*
                    description: Regular expressions for groups that are not copied although they are included.
                    items:
                      maxLength: 1024
                      minLength: 1
                      type: string
                    maxItems: 256
                    type: array
                  include:
                    default:
                    - .*
                    description: Regular expressions that match the whole group id. An empty list copies no offsets.
                    items:
                      maxLength: 1024
                      minLength: 1
                      type: string
                    maxItems: 256
                    type: array
                  intervalSeconds:
                    default: 5
                    description: Seconds between two copies of the offsets.
                    maximum: 3600
                    minimum: 1
                    type: integer
                type: object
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
              mirrorMaker2:
                description: Settings of mode `MirrorMaker2`.
                properties:
                  exactlyOnce:
                    description: |-
                      If true, records and their source offsets are written in transactions, so that a consumer with
                      `isolation.level=read_committed` reads each record once. The target must support transactions.
                      Defaults to false.
                    type: boolean
                  heartbeats:
                    default: true
                    description: If true, the link writes heartbeats and copies the source's.
                    type: boolean
                  naming:
                    default: Prefixed
                    description: |-
                      How the copies are named.
                      Prefixed: The source's alias, the separator, and the topic's name.
                      Identity: As on the source.
                    enum:
                    - Prefixed
                    - Identity
                    type: string
                  offsetSyncs:
                    default: Target
                    description: |-
                      The cluster that holds the topic of offset syncs.
                      Target: The target, so that the link writes nothing to the source.
                      Source: The source, as MirrorMaker 2 does by default.
                    enum:
                    - Target
                    - Source
                    type: string
                  separator:
                    default: '.'
                    description: The separator between the alias and the topic name.
                    maxLength: 8
                    minLength: 1
                    type: string
                  sourceAlias:
                    description: MirrorMaker 2's name for the source. Defaults to the name of its `KafkaCluster`, or else to `source`.
                    maxLength: 63
                    minLength: 1
                    type: string
                  takeOver:
                    description: Continues where a stopped MirrorMaker 2 ended, and keeps its progress current so that it can resume.
                    properties:
                      connector:
                        description: Name of the source connector. Defaults to `MirrorSourceConnector`.
                        maxLength: 253
                        minLength: 1
                        type: string
                      offsetsTopic:
                        description: Kafka Connect's offset topic. Defaults to `mm2-offsets.<sourceAlias>.internal`.
                        maxLength: 249
                        minLength: 1
                        type: string
                    type: object
                  targetAlias:
                    description: MirrorMaker 2's name for the target. Defaults to the name of its `KafkaCluster`, or else to `target`.
                    maxLength: 63
                    minLength: 1
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "the aliases and the separator become parts of topic names: use letters, digits, '.', '_' and '-'"
                  reason: FieldValueForbidden
                  rule: (!has(self.sourceAlias) || self.sourceAlias.matches('^[A-Za-z0-9._-]*$')) && (!has(self.targetAlias) || self.targetAlias.matches('^[A-Za-z0-9._-]*$')) && self.separator.matches('^[A-Za-z0-9._-]*$')
                - fieldPath: .targetAlias
                  message: "the two clusters need different aliases: change one"
                  reason: FieldValueForbidden
                  rule: "!has(self.sourceAlias) || !has(self.targetAlias) || self.sourceAlias != self.targetAlias"
                - fieldPath: .takeOver.offsetsTopic
                  message: "use a topic's name: letters, digits, '.', '_' and '-'"
                  reason: FieldValueForbidden
                  rule: "!has(self.takeOver) || !has(self.takeOver.offsetsTopic) || self.takeOver.offsetsTopic.matches('^[A-Za-z0-9._-]*$')"
              mode:
                description: |-
                  How records are written to the target. Immutable.
                  MirrorMaker2: As MirrorMaker 2 does: to any Kafka, at new offsets, at least once or with `mirrorMaker2.exactlyOnce`.
                  OffsetPreserving: To read-only topics of an Ottla cluster, at the source's offsets, exactly once.
                enum:
                - MirrorMaker2
                - OffsetPreserving
                type: string
              networkPolicy:
                description: The NetworkPolicy that opens the workers' ports.
                properties:
                  enabled:
                    description: |-
                      Whether the operator creates it. If false, it deletes the one that it has created. Defaults to the same field
                      of the `KafkaCluster`.
                    type: boolean
                type: object
              onGap:
                default: Stop
                description: |-
                  What happens to a partition when the source has deleted records that were not copied yet. A first copy always
                  continues.
                  Stop: Stop the partition and report the range.
                  Skip: Report the range and continue after it.
                enum:
                - Stop
                - Skip
                type: string
              source:
                description: The cluster to copy from.
                properties:
                  authentication:
                    description: "With `bootstrapServers`: how the workers authenticate."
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
                    description: Addresses of any Kafka cluster, as `host:port`, separated by commas.
                    maxLength: 4096
                    minLength: 1
                    type: string
                  cluster:
                    description: Name of a `KafkaCluster`, or for a source also of a `KafkaExternalCluster`. The operator provides the credentials.
                    maxLength: 253
                    minLength: 1
                    type: string
                  clusterNamespace:
                    description: |-
                      Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must grant this
                      resource's namespace in its `spec.mirrorNamespaces`.
                    maxLength: 63
                    minLength: 1
                    type: string
                  tls:
                    description: "With `bootstrapServers`: connect with TLS. `{}` trusts the public certificate authorities."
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
                type: object
                x-kubernetes-validations:
                - message: set exactly one of cluster and bootstrapServers
                  reason: FieldValueForbidden
                  rule: has(self.cluster) != has(self.bootstrapServers)
                - message: "the operator provides the credentials for a KafkaCluster: remove tls and authentication"
                  reason: FieldValueForbidden
                  rule: "!has(self.cluster) || !has(self.tls) && !has(self.authentication)"
                - fieldPath: .clusterNamespace
                  message: "it is the namespace of a KafkaCluster: set cluster, or remove it"
                  reason: FieldValueForbidden
                  rule: has(self.cluster) || !has(self.clusterNamespace)
                - fieldPath: .clusterNamespace
                  message: "use the name of one namespace: lower-case letters, digits and '-'"
                  reason: FieldValueForbidden
                  rule: "!has(self.clusterNamespace) || self.clusterNamespace.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')"
                - fieldPath: .bootstrapServers
                  message: use host:port, separated by commas, as in kafka-0.example.com:9092,kafka-1.example.com:9092
                  reason: FieldValueForbidden
                  rule: "!has(self.bootstrapServers) || (self.bootstrapServers + ',').matches('^( *([A-Za-z0-9._-]+|\\\\[[0-9A-Fa-f:.]+\\\\]):[0-9]{1,5} *,)+$')"
                - fieldPath: .tls
                  message: "a client certificate needs TLS: set tls, if only to {}"
                  reason: FieldValueForbidden
                  rule: "!has(self.authentication) || self.authentication.type != 'tls' || has(self.tls)"
                - fieldPath: .tls
                  message: "the type aws-iam needs TLS: set tls, if only to {}"
                  reason: FieldValueForbidden
                  rule: "!has(self.authentication) || self.authentication.type != 'aws-iam' || has(self.tls)"
              state:
                default: Mirroring
                description: |-
                  The desired state of all topics. `Promoted` and `FailedOver` are final, and need mode `OffsetPreserving`.
                  Mirroring: Copy.
                  Paused: Copy nothing, and report the lag.
                  Promoted: Make the source read-only, copy the rest, and make the target writable.
                  FailedOver: Make the target writable at once.
                enum:
                - Mirroring
                - Paused
                - Promoted
                - FailedOver
                type: string
              target:
                description: The cluster to copy to. Mode `OffsetPreserving` needs a `KafkaCluster`. Its `cluster` is immutable.
                properties:
                  authentication:
                    description: "With `bootstrapServers`: how the workers authenticate."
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
                    description: Addresses of any Kafka cluster, as `host:port`, separated by commas.
                    maxLength: 4096
                    minLength: 1
                    type: string
                  cluster:
                    description: Name of a `KafkaCluster`, or for a source also of a `KafkaExternalCluster`. The operator provides the credentials.
                    maxLength: 253
                    minLength: 1
                    type: string
                  clusterNamespace:
                    description: |-
                      Namespace of the `KafkaCluster`, if it differs from this resource's. The cluster must grant this
                      resource's namespace in its `spec.mirrorNamespaces`.
                    maxLength: 63
                    minLength: 1
                    type: string
                  tls:
                    description: "With `bootstrapServers`: connect with TLS. `{}` trusts the public certificate authorities."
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
                type: object
                x-kubernetes-validations:
                - message: set exactly one of cluster and bootstrapServers
                  reason: FieldValueForbidden
                  rule: has(self.cluster) != has(self.bootstrapServers)
                - message: "the operator provides the credentials for a KafkaCluster: remove tls and authentication"
                  reason: FieldValueForbidden
                  rule: "!has(self.cluster) || !has(self.tls) && !has(self.authentication)"
                - fieldPath: .clusterNamespace
                  message: "it is the namespace of a KafkaCluster: set cluster, or remove it"
                  reason: FieldValueForbidden
                  rule: has(self.cluster) || !has(self.clusterNamespace)
                - fieldPath: .clusterNamespace
                  message: "use the name of one namespace: lower-case letters, digits and '-'"
                  reason: FieldValueForbidden
                  rule: "!has(self.clusterNamespace) || self.clusterNamespace.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')"
                - fieldPath: .bootstrapServers
                  message: use host:port, separated by commas, as in kafka-0.example.com:9092,kafka-1.example.com:9092
                  reason: FieldValueForbidden
                  rule: "!has(self.bootstrapServers) || (self.bootstrapServers + ',').matches('^( *([A-Za-z0-9._-]+|\\\\[[0-9A-Fa-f:.]+\\\\]):[0-9]{1,5} *,)+$')"
                - fieldPath: .tls
                  message: "a client certificate needs TLS: set tls, if only to {}"
                  reason: FieldValueForbidden
                  rule: "!has(self.authentication) || self.authentication.type != 'tls' || has(self.tls)"
                - fieldPath: .tls
                  message: "the type aws-iam needs TLS: set tls, if only to {}"
                  reason: FieldValueForbidden
                  rule: "!has(self.authentication) || self.authentication.type != 'aws-iam' || has(self.tls)"
              topics:
                default:
                  include:
                  - .*
                  startFrom: Earliest
                description: The topics to copy.
                properties:
                  exclude:
                    description: Regular expressions for topics that are not copied although they are included.
                    items:
                      maxLength: 1024
                      minLength: 1
                      type: string
                    maxItems: 256
                    type: array
                  include:
                    default:
                    - .*
                    description: Regular expressions that match the whole name on the source. Internal topics are never copied.
                    items:
                      maxLength: 1024
                      minLength: 1
                      type: string
                    maxItems: 256
                    type: array
                  overrides:
                    description: Topics whose `state` or `onGap` differs from the link's.
                    items:
                      description: The settings of one topic.
                      properties:
                        name:
                          description: Name of the topic on the source.
                          maxLength: 249
                          minLength: 1
                          type: string
                        onGap:
                          description: |-
                            What happens when the source has deleted records of this topic that were not copied yet. Defaults to the link's,
                            and to `Skip` for the repartition topics of Kafka Streams.
                            Stop: Stop the partition and report the range.
                            Skip: Report the range and continue after it.
                          enum:
                          - Stop
                          - Skip
                          type: string
                        state:
                          description: |-
                            Its desired state. Defaults to the link's.
                            Mirroring: Copy.
                            Paused: Copy nothing, and report the lag.
                            Promoted: Make the source read-only, copy the rest, and make the target writable.
                            FailedOver: Make the target writable at once.
                          enum:
                          - Mirroring
                          - Paused
                          - Promoted
                          - FailedOver
                          type: string
                        writersStopped:
                          description: Confirms that nothing writes to this topic. Its promotion waits for it if the source cannot be made read-only.
                          type: boolean
                      required:
                      - name
                      type: object
                    maxItems: 1000
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  startFrom:
                    default: Earliest
                    description: |-
                      Where the copy of a partition starts.
                      Earliest: At the first record.
                      Latest: At the end, for the partitions that exist when the link first runs.
                    enum:
                    - Earliest
                    - Latest
                    type: string
                type: object
              workers:
                default:
                  replicas: 1
                description: The worker pods, which copy the data.
                properties:
                  affinity:
                    description: "Always refused, because this field belongs in the pod template: move it to template.spec.affinity."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    x-kubernetes-validations:
                    - message: "this field belongs in the pod template: move it to template.spec.affinity"
                      reason: FieldValueForbidden
                      rule: "false"
                  maxBytesPerSecond:
                    description: Limit on the bytes per second that all workers together read from the source. Unlimited by default.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: not a quantity of bytes, such as 10Gi, 500M or 1073741824
                      reason: FieldValueForbidden
                      rule: matches(string(self), '^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$')
                  nodeSelector:
                    description: "Always refused, because this field belongs in the pod template: move it to template.spec.nodeSelector."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    x-kubernetes-validations:
                    - message: "this field belongs in the pod template: move it to template.spec.nodeSelector"
                      reason: FieldValueForbidden
                      rule: "false"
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
                    description: Number of workers, which share the partitions.
                    maximum: 64
                    minimum: 1
                    type: integer
                  resources:
                    description: Resource requests and limits of each worker.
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
                  template:
                    description: Additions to the workers' pods, such as tolerations or a node selector.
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
                type: object
                x-kubernetes-validations:
                - fieldPath: .maxBytesPerSecond
                  message: use at least 1Ki, or remove the field for no limit
                  reason: FieldValueForbidden
                  rule: "!has(self.maxBytesPerSecond) || !isQuantity(string(self.maxBytesPerSecond)) || quantity(string(self.maxBytesPerSecond)).compareTo(quantity('1Ki')) >= 0"
              writersStopped:
                default: false
                description: |-
                  With `state: Promoted`: confirms that nothing writes to the link's topics. The promotion waits for it if the
                  source cannot be made read-only.
                type: boolean
            required:
            - source
            - target
            - mode
            type: object
            x-kubernetes-validations:
            - fieldPath: .target.bootstrapServers
              message: "mode OffsetPreserving writes only to a KafkaCluster: set target.cluster, or use mode MirrorMaker2"
              reason: FieldValueForbidden
              rule: self.mode == 'MirrorMaker2' || !has(self.target.bootstrapServers)
            - fieldPath: .source
              message: "source and target are the same cluster: name two different ones"
              reason: FieldValueForbidden
              rule: "!has(self.source.cluster) || !has(self.target.cluster) || self.source.cluster != self.target.cluster || (has(self.source.clusterNamespace) ? self.source.clusterNamespace : '') != (has(self.target.clusterNamespace) ? self.target.clusterNamespace : '')"
            - fieldPath: .state
              message: Promoted and FailedOver need mode OffsetPreserving; the topics of mode MirrorMaker2 are always writable, so use Paused
              reason: FieldValueForbidden
              rule: self.mode == 'OffsetPreserving' || self.state in ['Mirroring', 'Paused']
            - fieldPath: .topics.overrides
              message: Promoted and FailedOver need mode OffsetPreserving; the topics of mode MirrorMaker2 are always writable, so use Paused
              reason: FieldValueForbidden
              rule: self.mode == 'OffsetPreserving' || !has(self.topics.overrides) || self.topics.overrides.all(topic, !has(topic.state) || topic.state in ['Mirroring', 'Paused'])
            - fieldPath: .topics.overrides
              message: "an override names one topic, not a pattern: use letters, digits, '.', '_' and '-'"
              reason: FieldValueForbidden
              rule: "!has(self.topics.overrides) || self.topics.overrides.all(topic, topic.name.matches('^[A-Za-z0-9._-]*$'))"
            - fieldPath: .mirrorMaker2
              message: "these settings have no effect in mode OffsetPreserving: remove them, or use mode MirrorMaker2"
              reason: FieldValueForbidden
              rule: self.mode == 'MirrorMaker2' || !has(self.mirrorMaker2)
            - fieldPath: .mode
              message: "a link cannot change its mode: restore the previous value, or create another KafkaMirrorLink"
              reason: FieldValueForbidden
              rule: self.mode == oldSelf.mode
            - fieldPath: .target
              message: "a link cannot move to another target: restore the previous value, or create another KafkaMirrorLink"
              reason: FieldValueForbidden
              rule: "(has(self.target.cluster) ? self.target.cluster : '') == (has(oldSelf.target.cluster) ? oldSelf.target.cluster : '') && (has(self.target.clusterNamespace) ? self.target.clusterNamespace : '') == (has(oldSelf.target.clusterNamespace) ? oldSelf.target.clusterNamespace : '')"
          status:
            default: {}
            description: Observed state of a `KafkaMirrorLink`.
            properties:
              conditions:
                description: |-
                  Status conditions. `Ready` is always present, and true only while the link is copying. `Reconciling` is
                  present while a change is in progress, `Stalled` when manual intervention is required, and `Paused`,
                  `Promoted` or `FailedOver` once the whole link is in that state.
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
              groupsSyncedAt:
                description: Time at which the offsets of all groups were last copied, in RFC 3339 format.
                type: string
              lagMeasuredAt:
                description: Time at which the lag was measured, in RFC 3339 format; of several topics, the earliest.
                type: string
              lagRecords:
                description: The last known number of offsets that the source has and the target lacks, over all partitions.
                format: int64
                type: integer
              lagSeconds:
                description: The last known lag of the slowest partition, in seconds.
                format: int64
                type: integer
              observedGeneration:
                default: -1
                description: The `metadata.generation` that this status is based on; -1 until the first reconciliation.
                format: int64
                type: integer
              problemCount:
                description: The number of problems, including those that are not listed.
                format: int64
                type: integer
              problems:
                description: Problems that block copying or promotion. Only the 20 most important are listed.
                items:
                  description: A problem or warning of a link.
                  properties:
                    message:
                      description: What failed, and what to do.
                      type: string
                    partition:
                      description: The partition, unless the whole topic is concerned.
                      format: int32
                      type: integer
                    reason:
                      description: Machine-readable cause, in CamelCase.
                      type: string
                    topic:
                      description: The topic, by its name on the source, unless the whole link is concerned.
                      type: string
                  required:
                  - reason
                  - message
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              recopy:
                description: Topics of the target that differ from their sources, and are truncated or copied again only after an approval.
                properties:
                  approval:
                    description: |-
                      Set the annotation `ottla.dev/approve-recopy` to this value to remove these records from the target and
                      continue copying. New records in the topics void it.
                    type: string
                  ranges:
                    description: |-
                      The offsets that are removed, for at most 1,000 partitions. A topic that cannot be truncated has none, and is
                      deleted.
                    items:
                      description: The end of a partition of the target, which an approval removes.
                      properties:
                        cause:
                          description: If the whole partition is copied afresh, why.
                          type: string
                        firstOffset:
                          description: The first offset that is removed.
                          format: int64
                          type: integer
                        lastOffset:
                          description: The last one.
                          format: int64
                          type: integer
                        partition:
                          description: The partition.
                          format: int32
                          type: integer
                        topic:
                          description: The topic.
                          type: string
                      required:
                      - topic
                      - partition
                      - firstOffset
                      - lastOffset
                      type: object
                    type: array
                  recordsLost:
                    description: The number of records that exist only on the target, and would be lost.
                    format: int64
                    type: integer
                  topics:
                    additionalProperties:
                      format: int64
                      type: integer
                    description: The number of such records in each topic.
                    type: object
                required:
                - approval
                - recordsLost
                type: object
              sourceClusterId:
                description: Kafka cluster ID of the source.
                type: string
              state:
                description: |-
                  The state of the whole link.
                  Pending: No worker is copying; the condition `Ready` says why.
                  Mirroring: The workers are running. `problems` lists what they cannot copy.
                  Paused: The workers copy nothing, and report the lag.
                  Promoting: A promotion is in progress.
                  Promoted: The topics are complete and writable on the target.
                  FailedOver: The topics are writable on the target, and may lack the source's last records.
                enum:
                - Pending
                - Mirroring
                - Paused
                - Promoting
                - Promoted
                - FailedOver
                type: string
              topicsByState:
                additionalProperties:
                  minimum: 0
                  type: integer
                description: |-
                  The number of topics in each state: `Pending`, `Mirroring`, `Paused`, `Failed`, `Promoting`, `Promoted`
                  and `FailedOver`.
                type: object
              updatedAt:
                description: Time at which the operator last wrote new figures to this status, in RFC 3339 format.
                type: string
              warnings:
                description: |-
                  Warnings that do not stop the copy, but matter before or after a promotion or failover. Stored ones stay until
                  the annotation `ottla.dev/approve-recopy` has the value `accept-<milliseconds>` that their message gives.
                items:
                  description: A problem or warning of a link.
                  properties:
                    message:
                      description: What failed, and what to do.
                      type: string
                    partition:
                      description: The partition, unless the whole topic is concerned.
                      format: int32
                      type: integer
                    reason:
                      description: Machine-readable cause, in CamelCase.
                      type: string
                    topic:
                      description: The topic, by its name on the source, unless the whole link is concerned.
                      type: string
                  required:
                  - reason
                  - message
                  type: object
                type: array
                x-kubernetes-list-type: atomic
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .metadata.name
          message: "the name is a label of the workers and part of topic names: use at most 63 characters"
          reason: FieldValueForbidden
          rule: size(self.metadata.name) <= 63
    served: true
    storage: true
    subresources:
      status: {}
