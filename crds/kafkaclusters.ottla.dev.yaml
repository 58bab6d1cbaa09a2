# Generated from the types in operator/api: cargo run --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: kafkaclusters.ottla.dev
spec:
  group: ottla.dev
  names:
    categories:
    - ottla
    kind: KafkaCluster
    listKind: KafkaClusterList
    plural: kafkaclusters
    shortNames:
    - okc
    singular: kafkacluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Status
      type: string
    - jsonPath: .status.conditions[?(@.type=="Available")].status
      name: Available
      type: string
    - jsonPath: .status.nodes
      name: Nodes
      type: string
    - jsonPath: .status.listeners[*].bootstrap
      name: Bootstrap
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: A Kafka cluster.
        properties:
          metadata:
            properties:
              name:
                maxLength: 253
                type: string
            type: object
          spec:
            description: Desired state of a Kafka cluster.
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
              audit:
                description: |-
                  What the nodes and the schema registry write to the audit log on their standard output. A change triggers a
                  rolling restart. If not set, they record `Changes`.
                properties:
                  events:
                    description: The classes of events to record. `[]` turns the audit log off. Defaults to `[Changes]`.
                    items:
                      description: |-
                        A class of audit events.
                        Changes: Changes of topics, configs, ACLs, users, groups, schemas and the cluster.
                        Logins: Successful and failed logins.
                        Denials: Operations that the ACLs do not allow.
                        Access: The first read or write of a topic on a connection.
                      enum:
                      - Changes
                      - Logins
                      - Denials
                      - Access
                      type: string
                    maxItems: 4
                    type: array
                    x-kubernetes-list-type: set
                  excludePrincipals:
                    description: |-
                      Principals such as `User:lag-exporter` that are left out of `Logins` and `Access`. Their changes and denials
                      are still recorded.
                    items:
                      maxLength: 400
                      minLength: 1
                      type: string
                    maxItems: 100
                    type: array
                    x-kubernetes-list-type: set
                type: object
                x-kubernetes-validations:
                - fieldPath: .excludePrincipals
                  message: write one principal with its type in each entry, such as User:lag-exporter, without ';', control characters, or white space around the name
                  reason: FieldValueForbidden
                  rule: "!has(self.excludePrincipals) || self.excludePrincipals.all(principal, principal.matches('^[A-Za-z]+:\\\\PZ') && !principal.matches('[;\\\\p{Cc}]|\\\\pZ$|,User:'))"
              authorization:
                description: Enables authorization with ACLs. If not set, every client that can connect has every right.
                properties:
                  allowSuperUserResources:
                    description: |-
                      If true, a `KafkaUser` in the cluster's namespace may have a name that is in `superUsers`, so whoever
                      can create a `KafkaUser` there can get every right. A `KafkaUser` in another namespace never may.
                      Defaults to false.
                    type: boolean
                  enforce:
                    default: true
                    description: If false, ACLs are stored and each denial is logged, but every request is allowed.
                    type: boolean
                  superUsers:
                    description: |-
                      Users that have every right, for example `admin` or `CN=admin`. The prefix `User:` is optional.
                      A group cannot be a super user.
                    items:
                      maxLength: 256
                      minLength: 1
                      type: string
                    maxItems: 100
                    type: array
                    x-kubernetes-list-type: set
                  type:
                    description: |-
                      The authorizer.
                      simple: Kafka's ACLs. A request that no ACL allows is denied.
                    enum:
                    - simple
                    type: string
                required:
                - type
                type: object
                x-kubernetes-validations:
                - fieldPath: .superUsers
                  message: "ANONYMOUS and * cannot be super users, because every client would have every right: remove the entry, or set enforce: false"
                  reason: FieldValueForbidden
                  rule: "!has(self.superUsers) || self.superUsers.all(user, !(user in ['ANONYMOUS', 'User:ANONYMOUS', '*', 'User:*']))"
                - fieldPath: .superUsers
                  message: write one user in each entry, without ';', control characters, or white space at either end
                  reason: FieldValueForbidden
                  rule: "!has(self.superUsers) || self.superUsers.all(user, user != 'User:' && !user.matches('[;\\\\p{Cc}]|^(User:)?\\\\pZ|\\\\pZ$'))"
                - fieldPath: .superUsers
                  message: "a group cannot be a super user, and Group:NAME would give every right to a user of that name: remove the entry, and give the group ACLs with a KafkaUser that has principalType: Group"
                  optionalOldSelf: true
                  reason: FieldValueForbidden
                  rule: "!has(self.superUsers) || self.superUsers.all(user, !user.matches('^(?i)group:')) || oldSelf.hasValue() && oldSelf.value() == self"
              bootstrapServices:
                description: Further bootstrap Services, such as those of the cluster that this one replaces. A change restarts no pod.
                items:
                  description: A further Service through which clients bootstrap.
                  properties:
                    listener:
                      description: The listener that it leads to. If not set, all listeners of the type `internal`.
                      maxLength: 11
                      minLength: 1
                      type: string
                    name:
                      description: Name of the Service, in the cluster's namespace.
                      maxLength: 63
                      minLength: 1
                      type: string
                    state:
                      default: Prepared
                      description: |-
                        Whether it leads to this cluster yet.
                        Prepared: The listeners' certificates have its names. An existing Service is not changed.
                        Active: It selects this cluster's brokers. An existing Service must have no owner; it keeps its addresses, and
                        the operator never deletes it.
                      enum:
                      - Prepared
                      - Active
                      type: string
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .name
                    message: "this is not the name of a Service: use lower-case letters, digits and '-', without a namespace or port"
                    reason: FieldValueForbidden
                    rule: self.name.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              bucketTransport:
                description: |-
                  `{}` lets topics with `ottla.transport: bucket` replicate between zones through a bucket. It needs `rack` and
                  `remoteStorage`, and implies `rack.clientZones`. A change triggers a rolling restart of the brokers.
                properties:
                  url:
                    description: |-
                      Another bucket in the store of `remoteStorage`, with the same credentials. Use one without versioning or soft
                      deletion. Defaults to `remoteStorage.url`.
                    maxLength: 512
                    minLength: 1
                    type: string
                type: object
                x-kubernetes-validations:
                - fieldPath: .url
                  message: use s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or azure://CONTAINER/PREFIX, with letters, digits, '.', '_' and '-'; under 'ottla up' also file:NAME or file:///DIRECTORY
                  reason: FieldValueForbidden
                  rule: "!has(self.url) || self.url.matches('^(s3|gs|azure):/(/[A-Za-z0-9_][A-Za-z0-9._-]*)+/?$') || self.url.matches('^file:([A-Za-z0-9_][A-Za-z0-9._-]*$|///[^/])')"
              certificateAuthorities:
                description: Settings of the CAs that the operator creates or imports for listeners and client certificates.
                properties:
                  clients:
                    description: An existing CA to use as the clients CA, so that clients keep their certificates.
                    properties:
                      ca:
                        description: The CA's certificate, followed by those of its issuers, if any.
                        properties:
                          key:
                            description: Key in the Secret. Defaults to `ca.crt`.
                            maxLength: 253
                            minLength: 1
                            type: string
                          secretName:
                            description: Name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - secretName
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .secretName
                          message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                          reason: FieldValueForbidden
                          rule: self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                        - fieldPath: .key
                          message: "this is not a key of a Secret: use letters, digits, '-', '_' and '.', and do not start with '.'"
                          reason: FieldValueForbidden
                          rule: "!has(self.key) || self.key.matches('^[A-Za-z0-9_-][A-Za-z0-9._-]*$')"
                      privateKey:
                        description: The CA's private key.
                        properties:
                          key:
                            description: Key in the Secret. Defaults to `ca.key`.
                            maxLength: 253
                            minLength: 1
                            type: string
                          secretName:
                            description: Name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - secretName
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .secretName
                          message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                          reason: FieldValueForbidden
                          rule: self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                        - fieldPath: .key
                          message: "this is not a key of a Secret: use letters, digits, '-', '_' and '.', and do not start with '.'"
                          reason: FieldValueForbidden
                          rule: "!has(self.key) || self.key.matches('^[A-Za-z0-9_-][A-Za-z0-9._-]*$')"
                    required:
                    - ca
                    - privateKey
                    type: object
                  listener:
                    description: An existing CA to use as the listener CA, so that clients keep their trust stores.
                    properties:
                      ca:
                        description: The CA's certificate, followed by those of its issuers, if any.
                        properties:
                          key:
                            description: Key in the Secret. Defaults to `ca.crt`.
                            maxLength: 253
                            minLength: 1
                            type: string
                          secretName:
                            description: Name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - secretName
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .secretName
                          message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                          reason: FieldValueForbidden
                          rule: self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                        - fieldPath: .key
                          message: "this is not a key of a Secret: use letters, digits, '-', '_' and '.', and do not start with '.'"
                          reason: FieldValueForbidden
                          rule: "!has(self.key) || self.key.matches('^[A-Za-z0-9_-][A-Za-z0-9._-]*$')"
                      privateKey:
                        description: The CA's private key.
                        properties:
                          key:
                            description: Key in the Secret. Defaults to `ca.key`.
                            maxLength: 253
                            minLength: 1
                            type: string
                          secretName:
                            description: Name of the Secret.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - secretName
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .secretName
                          message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                          reason: FieldValueForbidden
                          rule: self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                        - fieldPath: .key
                          message: "this is not a key of a Secret: use letters, digits, '-', '_' and '.', and do not start with '.'"
                          reason: FieldValueForbidden
                          rule: "!has(self.key) || self.key.matches('^[A-Za-z0-9_-][A-Za-z0-9._-]*$')"
                    required:
                    - ca
                    - privateKey
                    type: object
                  overlap:
                    default: 720h
                    description: |-
                      The time that clients have to follow the replacement of a CA, for example `30m` or `168h`. A new
                      listener CA is published for this long before it is used, and a replaced CA is trusted for this long
                      afterwards.
                    maxLength: 5
                    minLength: 2
                    type: string
                type: object
                x-kubernetes-validations:
                - fieldPath: .overlap
                  message: use minutes or hours, as in 30m or 168h
                  reason: FieldValueForbidden
                  rule: self.overlap.matches('^[1-9][0-9]{0,3}[mh]$')
              changes:
                default:
                  mode: Automatic
                description: |-
                  Controls when changes to the running cluster are applied: approval, maintenance windows, and whether a
                  restart may make partitions unavailable.
                properties:
                  allowUnavailable:
                    description: |-
                      Allows a broker restart that makes partitions unavailable because they have no more replicas than
                      `min.insync.replicas`. If false, such a restart waits. Defaults to true for a single-broker cluster
                      and to false otherwise.
                    type: boolean
                  mode:
                    default: Automatic
                    description: |-
                      Whether changes are applied automatically or need approval.
                      Automatic: Changes are applied without approval.
                      Approve: Changes wait in `status.plan` until the cluster's `ottla.dev/approved-plan` annotation is set to
                      `status.plan.hash`.
                    enum:
                    - Automatic
                    - Approve
                    type: string
                  windows:
                    description: |-
                      Maintenance windows in which changes to the running cluster are applied. If empty, changes are applied
                      at any time. A pod that fails to start is restarted with the corrected spec immediately, even outside
                      a maintenance window.
                    items:
                      description: A recurring maintenance window.
                      properties:
                        cron:
                          description: "Start of the window, as a CronJob schedule: minute, hour, day of month, month, day of week."
                          maxLength: 100
                          minLength: 9
                          type: string
                        duration:
                          description: Length of the window, for example `90m` or `4h`. At least 10 minutes.
                          maxLength: 5
                          minLength: 2
                          type: string
                        timeZone:
                          description: IANA time zone of the schedule, for example `Europe/Prague`. Defaults to UTC.
                          maxLength: 64
                          minLength: 1
                          type: string
                      required:
                      - cron
                      - duration
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .cron
                        message: use five fields, as in '0 2 * * sat' for every Saturday at 02:00
                        reason: FieldValueForbidden
                        rule: self.cron.matches('^[^ ]+( [^ ]+){4}$')
                      - fieldPath: .duration
                        message: use at least ten minutes, as in 90m or 4h
                        reason: FieldValueForbidden
                        rule: self.duration.matches('^([1-9][0-9]{1,3}m|[1-9][0-9]{0,3}h)$')
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              config:
                additionalProperties:
                  maxLength: 4096
                  maxProperties: 0
                  x-kubernetes-preserve-unknown-fields: true
                description: Broker configuration, as keys of `server.properties`. A value is a string, a number, a boolean or a list.
                maxProperties: 200
                type: object
              delegationTokens:
                description: |-
                  `{}` enables delegation tokens, which log in with SCRAM at every SASL listener. The operator generates their
                  key and keeps it in the Secret `<name>-delegation-tokens`. Their lifetimes are keys of `config`.
                properties:
                  enabled:
                    description: Whether tokens can be created and used. If false, their key is kept. Defaults to true.
                    type: boolean
                type: object
              deletionPolicy:
                default: Retain
                description: |-
                  What happens to the PersistentVolumeClaims (PVCs) when the `KafkaCluster` is deleted.
                  Retain: The data is kept, and can be used again if the resource is recreated.
                  Delete: The data is deleted.
                enum:
                - Retain
                - Delete
                type: string
              durability:
                description: |-
                  With `Fsync`, every acknowledged record, offset and transaction survives a power loss of all nodes, and each write
                  waits for the disks of all in-sync replicas. A change triggers a rolling restart of the brokers. If not set,
                  `Replication`.
                  Replication: With `acks=all`, all in-sync replicas have the write in memory, as in Apache Kafka.
                  Fsync: All in-sync replicas have the write on their disks.
                enum:
                - Replication
                - Fsync
                type: string
              features:
                additionalProperties:
                  maximum: 255
                  minimum: 0
                  type: integer
                description: |-
                  Kafka feature levels, for example `metadata.version: 30`. Features that are not listed keep their
                  current level. A level is raised only after all pending restarts have finished. After that, an older
                  image may be unable to start.
                maxProperties: 16
                type: object
              fencedBroker:
                description: |-
                  Node ID of a broker to keep stopped. Its pod and PersistentVolumeClaims (PVCs) remain, so that its
                  data can be inspected. While it is fenced, restarts of other nodes and partition reassignments wait.
                format: int32
                maximum: 1001000
                minimum: 0
                type: integer
              image:
                description: |-
                  Container image of the Kafka nodes. Changing it triggers a rolling restart. If not set, a new cluster
                  uses the operator's image, and an existing cluster keeps the image with which all its nodes were last
                  ready (`status.image`).
                maxLength: 512
                minLength: 1
                type: string
              inheritedMetadata:
                description: |-
                  Labels and annotations of every object that the operator writes for this cluster, and for its users, links and
                  Connect workers in this namespace. More specific fields take precedence. A change restarts the pods.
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
              listeners:
                description: |-
                  Listeners that clients connect to. At least one must be of type `internal`; under `ottla up`, the
                  brokers of a cluster without security settings also use it as the inter-broker listener.
                items:
                  description: A listener that clients connect to.
                  properties:
                    advertised:
                      description: The addresses that the brokers give to clients, if not those that follow from the type.
                      properties:
                        basePort:
                          description: "Gives each broker its own port: this number plus its node ID."
                          maximum: 65535
                          minimum: 1
                          type: integer
                        clusterDomain:
                          description: |-
                            For `internal` and `cluster-ip`: the DNS domain of the Kubernetes cluster, such as `cluster.local`, which
                            makes the names fully qualified. If not set, they end in `.svc`.
                          maxLength: 100
                          minLength: 1
                          type: string
                        host:
                          description: |-
                            Host name or IP address of each broker. `{nodeId}` stands for its node ID and `{nodePodName}` for the
                            name of its pod, as in `kafka-{nodeId}.example.com`.
                          maxLength: 253
                          minLength: 1
                          type: string
                        nodeAddressType:
                          description: |-
                            For `nodeport`: the preferred address of the Kubernetes node. If not set, or if the node has no such
                            address, it is the pod's host IP, which is the node's InternalIP.
                            ExternalDNS: A DNS name that resolves outside the Kubernetes cluster.
                            ExternalIP: An IP address that is reachable from outside the Kubernetes cluster.
                            InternalDNS: A DNS name that resolves in the network of the nodes.
                            InternalIP: An IP address in the network of the nodes.
                            Hostname: The node's host name.
                          enum:
                          - ExternalDNS
                          - ExternalIP
                          - InternalDNS
                          - InternalIP
                          - Hostname
                          type: string
                        port:
                          description: |-
                            Port of every broker. Defaults to the node port for `nodeport`, to 443 for TLSRoutes, `ingress` and
                            `route`, and otherwise to the listener's port.
                          maximum: 65535
                          minimum: 1
                          type: integer
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .host
                        message: use a lower-case DNS name, which may contain {nodeId} and {nodePodName}, or an IP address, without a port
                        reason: FieldValueForbidden
                        rule: "!has(self.host) || isIP(self.host) || self.host.matches('^([a-z0-9.-]|[{]nodeId[}]|[{]nodePodName[}])+$')"
                      - fieldPath: .basePort
                        message: set either port, for all brokers, or basePort, for a port each
                        reason: FieldValueForbidden
                        rule: "!has(self.port) || !has(self.basePort)"
                      - fieldPath: .clusterDomain
                        message: use a lower-case DNS name, such as cluster.local
                        reason: FieldValueForbidden
                        rule: "!has(self.clusterDomain) || self.clusterDomain.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')"
                    allowAnonymous:
                      description: |-
                        Confirms that anyone who reaches the listener may use it without a login. A new listener for clients outside
                        Kubernetes needs this or `authentication`. The NetworkPolicy then admits all, unless `networkPolicyPeers` is set.
                      type: boolean
                    authentication:
                      description: How clients authenticate. If not set, every client is the user `ANONYMOUS`.
                      properties:
                        account:
                          description: |-
                            For `kerberos`: the Active Directory account that has the brokers' service principal names, without its realm. The
                            keytab then needs only that account's keys.
                          maxLength: 64
                          minLength: 1
                          type: string
                        allowUnverifiedAudience:
                          description: |-
                            For `oauth`, instead of `audience`: if true, tokens are accepted with any `aud` claim or none. That
                            includes the tokens that the issuer made for other services.
                          type: boolean
                        audience:
                          description: |-
                            For `oauth`: a value that a token's `aud` claim must contain. For `service-account` it defaults to
                            `ottla.dev/<namespace>/<cluster>`.
                          maxLength: 1024
                          minLength: 1
                          type: string
                        ca:
                          description: |-
                            With `jwksUrl`: the CA certificates that verify the JWKS endpoint, instead of the public roots. For
                            `tls`: CA certificates whose client certificates are accepted in addition to those of the cluster's
                            clients CA. An entry that is not a CA certificate matches only itself.
                          properties:
                            key:
                              description: Key in the Secret. Defaults to `ca.crt`.
                              maxLength: 253
                              minLength: 1
                              type: string
                            secretName:
                              description: Name of the Secret.
                              maxLength: 253
                              minLength: 1
                              type: string
                          required:
                          - secretName
                          type: object
                          x-kubernetes-validations:
                          - fieldPath: .secretName
                            message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                            reason: FieldValueForbidden
                            rule: self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          - fieldPath: .key
                            message: "this is not a key of a Secret: use letters, digits, '-', '_' and '.', and do not start with '.'"
                            reason: FieldValueForbidden
                            rule: "!has(self.key) || self.key.matches('^[A-Za-z0-9_-][A-Za-z0-9._-]*$')"
                        fallbackUserNameClaim:
                          description: "For `oauth`: the claim that holds the user name of a token without `userNameClaim`, such as `client_id`."
                          maxLength: 256
                          minLength: 1
                          type: string
                        fallbackUserNamePrefix:
                          description: Text that is put before a name from `fallbackUserNameClaim`, so that no such name equals a person's.
                          maxLength: 256
                          minLength: 1
                          type: string
                        groupsClaim:
                          description: |-
                            For `oauth`: the path to the claim that lists the user's groups, such as `[groups]` or `[realm_access, roles]`.
                            The ACLs of `Group:<name>` then apply to the user too.
                          items:
                            maxLength: 256
                            minLength: 1
                            type: string
                          maxItems: 8
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        issuer:
                          description: |-
                            For `oauth`: the value that a token's `iss` claim must have. For `service-account` it defaults to the
                            API server's issuer.
                          maxLength: 1024
                          minLength: 1
                          type: string
                        jwksUrl:
                          description: |-
                            For `oauth`: URL of the identity provider's JSON Web Key Set (JWKS). For `service-account`: a URL from
                            which the brokers fetch the keys, instead of the operator from the API server.
                          maxLength: 1024
                          minLength: 1
                          type: string
                        keytab:
                          description: |-
                            For `kerberos`: the keys of the principals in `status.listeners[].servicePrincipals`. A change restarts no
                            pod.
                          properties:
                            key:
                              description: Key in the Secret. Defaults to `keytab`.
                              maxLength: 253
                              minLength: 1
                              type: string
                            secretName:
                              description: Name of the Secret.
                              maxLength: 253
                              minLength: 1
                              type: string
                          required:
                          - secretName
                          type: object
                          x-kubernetes-validations:
                          - fieldPath: .secretName
                            message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                            reason: FieldValueForbidden
                            rule: self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                          - fieldPath: .key
                            message: "this is not a key of a Secret: use letters, digits, '-', '_' and '.', and do not start with '.'"
                            reason: FieldValueForbidden
                            rule: "!has(self.key) || self.key.matches('^[A-Za-z0-9_-][A-Za-z0-9._-]*$')"
                        principalToLocalRules:
                          description: |-
                            For `kerberos`: Kafka's `sasl.kerberos.principal.to.local.rules`, one in each entry. Defaults to `DEFAULT`,
                            which makes `alice@REALM` and `alice/host@REALM` the user `alice`.
                          items:
                            maxLength: 512
                            minLength: 1
                            type: string
                          maxItems: 64
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        realm:
                          description: "For `kerberos`: the realm of the brokers' principals, and of the clients that the rule `DEFAULT` accepts."
                          maxLength: 255
                          minLength: 1
                          type: string
                        requiredClaims:
                          description: "For `oauth`: claims that every token must have."
                          items:
                            description: A claim that a token must have.
                            properties:
                              claim:
                                description: The path to the claim, such as `[azp]` or `[realm_access, roles]`.
                                items:
                                  maxLength: 256
                                  minLength: 1
                                  type: string
                                maxItems: 8
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: atomic
                              values:
                                description: |-
                                  The claim must be one of these, or a list that contains one. Quote numbers and booleans. Without this field, any
                                  value is accepted.
                                items:
                                  maxLength: 256
                                  minLength: 1
                                  type: string
                                maxItems: 32
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - claim
                            type: object
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        serviceName:
                          description: "For `kerberos`: the first part of the brokers' principals. Defaults to `kafka`."
                          maxLength: 64
                          minLength: 1
                          type: string
                        signIn:
                          description: "For `oauth`: gives the console a \"Sign in\" button, which leads to `issuer`. A change restarts no pod."
                          properties:
                            caCertificates:
                              description: |-
                                The CA certificates that verify the issuer, in PEM format, instead of the public roots. The console may not
                                read what `ca` names.
                              maxLength: 16384
                              minLength: 1
                              type: string
                            clientId:
                              description: Id of a public client that may redirect to the path `/sign-in` of the console.
                              maxLength: 256
                              minLength: 1
                              type: string
                            scopes:
                              description: The scopes to request besides `openid`, such as `offline_access`.
                              items:
                                maxLength: 256
                                minLength: 1
                                type: string
                              maxItems: 16
                              type: array
                              x-kubernetes-list-type: set
                          required:
                          - clientId
                          type: object
                        tokenType:
                          description: |-
                            For `oauth`: the type that a token must have in its claim `typ` or `token_type`, or in the `typ` of its header.
                            Use `at+jwt` for a provider that follows RFC 9068. A token that declares itself an ID token is refused, unless this is `ID`.
                          maxLength: 64
                          minLength: 1
                          type: string
                        type:
                          description: |-
                            The authentication mechanism.
                            scram-sha-512: SASL SCRAM-SHA-512.
                            scram-sha-256: SASL SCRAM-SHA-256.
                            plain: SASL PLAIN, verified against the users' SCRAM credentials.
                            tls: A client certificate (mutual TLS).
                            oauth: SASL OAUTHBEARER, with signed JSON Web Tokens.
                            kerberos: SASL GSSAPI, with Kerberos tickets.
                            service-account: SASL OAUTHBEARER, with the projected tokens of Kubernetes ServiceAccounts.
                          enum:
                          - scram-sha-512
                          - scram-sha-256
                          - plain
                          - tls
                          - oauth
                          - kerberos
                          - service-account
                          type: string
                        userNameClaim:
                          description: "For `oauth`: the claim that holds the user name. Defaults to `sub`."
                          maxLength: 256
                          minLength: 1
                          type: string
                      required:
                      - type
                      type: object
                      x-kubernetes-validations:
                      - message: "type oauth needs jwksUrl, issuer and audience: without them any token of the provider would be accepted; for tokens without an aud claim, set allowUnverifiedAudience: true instead of audience"
                        reason: FieldValueForbidden
                        rule: self.type != 'oauth' || (has(self.jwksUrl) && has(self.issuer) && (has(self.audience) || (has(self.allowUnverifiedAudience) && self.allowUnverifiedAudience)))
                      - fieldPath: .allowUnverifiedAudience
                        message: "this field applies only to type oauth: remove it"
                        reason: FieldValueForbidden
                        rule: self.type == 'oauth' || !has(self.allowUnverifiedAudience)
                      - fieldPath: .allowUnverifiedAudience
                        message: "a listener either verifies the audience or does not: remove audience or allowUnverifiedAudience"
                        reason: FieldValueForbidden
                        rule: "!has(self.audience) || !has(self.allowUnverifiedAudience) || !self.allowUnverifiedAudience"
                      - message: "jwksUrl, issuer, audience and userNameClaim apply only to type oauth, and the first three to service-account: remove them"
                        reason: FieldValueForbidden
                        rule: self.type in ['oauth', 'service-account'] || !(has(self.jwksUrl) || has(self.issuer) || has(self.audience) || has(self.userNameClaim))
                      - fieldPath: .jwksUrl
                        message: use an https:// or http:// URL without spaces or credentials
                        reason: FieldValueForbidden
                        rule: "!has(self.jwksUrl) || (self.jwksUrl.matches('^https?://[^/@]+(/.*)?$') && self.jwksUrl.matches('^[!-~]+$'))"
                      - fieldPath: .issuer
                        message: use printable ASCII characters without spaces
                        reason: FieldValueForbidden
                        rule: "!has(self.issuer) || self.issuer.matches('^[!-~]+$')"
                      - fieldPath: .audience
                        message: use one audience, of printable ASCII characters without spaces or commas
                        reason: FieldValueForbidden
                        rule: "!has(self.audience) || (self.audience.matches('^[!-~]+$') && !self.audience.contains(','))"
                      - fieldPath: .userNameClaim
                        message: use printable ASCII characters without spaces
                        reason: FieldValueForbidden
                        rule: "!has(self.userNameClaim) || self.userNameClaim.matches('^[!-~]+$')"
                      - message: "groupsClaim, tokenType, requiredClaims and fallbackUserNameClaim apply only to type oauth: remove them"
                        reason: FieldValueForbidden
                        rule: self.type == 'oauth' || !(has(self.groupsClaim) || has(self.tokenType) || has(self.requiredClaims) || has(self.fallbackUserNameClaim))
                      - fieldPath: .fallbackUserNamePrefix
                        message: "the prefix is for the names from fallbackUserNameClaim: set that too, or remove the prefix"
                        reason: FieldValueForbidden
                        rule: "!has(self.fallbackUserNamePrefix) || has(self.fallbackUserNameClaim)"
                      - fieldPath: .fallbackUserNameClaim
                        message: use printable ASCII characters without spaces
                        reason: FieldValueForbidden
                        rule: "!has(self.fallbackUserNameClaim) || self.fallbackUserNameClaim.matches('^[!-~]+$')"
                      - fieldPath: .fallbackUserNamePrefix
                        message: use printable ASCII characters without spaces
                        reason: FieldValueForbidden
                        rule: "!has(self.fallbackUserNamePrefix) || self.fallbackUserNamePrefix.matches('^[!-~]+$')"
                      - fieldPath: .tokenType
                        message: use printable ASCII characters without spaces
                        reason: FieldValueForbidden
                        rule: "!has(self.tokenType) || self.tokenType.matches('^[!-~]+$')"
                      - fieldPath: .ca
                        message: "ca applies only to the types oauth and tls, and to service-account with jwksUrl: remove it"
                        reason: FieldValueForbidden
                        rule: "!has(self.ca) || self.type in ['oauth', 'tls'] || self.type == 'service-account' && has(self.jwksUrl)"
                      - message: "type kerberos needs realm and keytab, as in {type: kerberos, realm: EXAMPLE.COM, keytab: {secretName: kafka-keytab}}"
                        reason: FieldValueForbidden
                        rule: self.type != 'kerberos' || (has(self.realm) && has(self.keytab))
                      - message: "realm, keytab, serviceName and principalToLocalRules apply only to type kerberos: remove them"
                        reason: FieldValueForbidden
                        rule: self.type == 'kerberos' || !(has(self.realm) || has(self.keytab) || has(self.serviceName) || has(self.principalToLocalRules))
                      - fieldPath: .realm
                        message: "use the name of one realm, such as EXAMPLE.COM: letters, digits, '.', '_' and '-'"
                        reason: FieldValueForbidden
                        rule: "!has(self.realm) || self.realm.matches('^[A-Za-z0-9._-]*$')"
                      - fieldPath: .serviceName
                        message: "use only the first part of the brokers' principals, such as kafka: letters, digits, '.', '_' and '-'"
                        reason: FieldValueForbidden
                        rule: "!has(self.serviceName) || self.serviceName.matches('^[A-Za-z0-9._-]*$')"
                      - fieldPath: .account
                        message: set it only for type kerberos, to an account's name without its realm, such as svc-kafka
                        reason: FieldValueForbidden
                        rule: "!has(self.account) || self.type == 'kerberos' && self.account.matches('^[A-Za-z0-9._-]*[$]?$')"
                      - fieldPath: .principalToLocalRules
                        message: write one rule in each entry, DEFAULT or RULE:[n:format](regex)s/from/to/, without a comma
                        reason: FieldValueForbidden
                        rule: "!has(self.principalToLocalRules) || self.principalToLocalRules.all(rule, rule == 'DEFAULT' || (rule.startsWith('RULE:') && !rule.contains(',')))"
                      - fieldPath: .jwksUrl
                        message: "keys from a URL do not name their issuer: set issuer too, or remove jwksUrl to use the keys of this Kubernetes cluster"
                        reason: FieldValueForbidden
                        rule: self.type != 'service-account' || !has(self.jwksUrl) || has(self.issuer)
                      - fieldPath: .userNameClaim
                        message: "the user name of a ServiceAccount is always the subject of its token: remove the field"
                        reason: FieldValueForbidden
                        rule: self.type != 'service-account' || !has(self.userNameClaim)
                      - fieldPath: .audience
                        message: "this is the API server's audience, so the brokers would get tokens that also work there: remove the field, or choose a name such as kafka.example.com"
                        reason: FieldValueForbidden
                        rule: self.type != 'service-account' || !has(self.audience) || !(self.audience.startsWith('https://kubernetes.default') || has(self.issuer) && self.audience == self.issuer)
                      - fieldPath: .signIn
                        message: people can sign in only at a listener of type oauth whose issuer is an https:// or http:// URL
                        reason: FieldValueForbidden
                        rule: "!has(self.signIn) || self.type == 'oauth' && has(self.issuer) && (self.issuer.startsWith('https://') || self.issuer.startsWith('http://'))"
                      - fieldPath: .signIn
                        message: caCertificates takes the certificates themselves in PEM format, without a private key
                        reason: FieldValueForbidden
                        rule: "!has(self.signIn) || !has(self.signIn.caCertificates) || self.signIn.caCertificates.contains('BEGIN CERTIFICATE') && !self.signIn.caCertificates.contains('PRIVATE KEY')"
                    bootstrap:
                      description: The bootstrap address and its Service.
                      properties:
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations of the route or Ingress, or of the Service if there is neither.
                          maxProperties: 64
                          type: object
                        host:
                          description: Host name or IP address that clients connect to.
                          maxLength: 253
                          minLength: 1
                          type: string
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels of the route or Ingress, or of the Service if there is neither.
                          maxProperties: 64
                          type: object
                        loadBalancerIP:
                          description: "For `loadbalancer`: the IP address to request for the load balancer."
                          maxLength: 45
                          minLength: 2
                          type: string
                        nodePort:
                          description: "For `nodeport` and `loadbalancer`: a fixed node port. If not set, Kubernetes allocates one."
                          maximum: 65535
                          minimum: 1
                          type: integer
                        port:
                          description: Port that clients connect to.
                          maximum: 65535
                          minimum: 1
                          type: integer
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .host
                        message: use a lower-case DNS name or an IP address, without a port
                        reason: FieldValueForbidden
                        rule: "!has(self.host) || isIP(self.host) || self.host.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')"
                      - fieldPath: .loadBalancerIP
                        message: use an IP address
                        reason: FieldValueForbidden
                        rule: "!has(self.loadBalancerIP) || isIP(self.loadBalancerIP)"
                    brokers:
                      description: Settings of single brokers, which override `advertised` and `service`.
                      items:
                        description: The address and the Service of one broker.
                        properties:
                          annotations:
                            additionalProperties:
                              type: string
                            description: Annotations of the route or Ingress, or of the Service if there is neither.
                            maxProperties: 64
                            type: object
                          host:
                            description: Host name or IP address that clients connect to.
                            maxLength: 253
                            minLength: 1
                            type: string
                          labels:
                            additionalProperties:
                              type: string
                            description: Labels of the route or Ingress, or of the Service if there is neither.
                            maxProperties: 64
                            type: object
                          loadBalancerIP:
                            description: "For `loadbalancer`: the IP address to request for the load balancer."
                            maxLength: 45
                            minLength: 2
                            type: string
                          nodeId:
                            description: Node ID of the broker.
                            format: int32
                            maximum: 1001000
                            minimum: 0
                            type: integer
                          nodePort:
                            description: "For `nodeport` and `loadbalancer`: a fixed node port. If not set, Kubernetes allocates one."
                            maximum: 65535
                            minimum: 1
                            type: integer
                          port:
                            description: Port that clients connect to.
                            maximum: 65535
                            minimum: 1
                            type: integer
                        required:
                        - nodeId
                        type: object
                        x-kubernetes-validations:
                        - fieldPath: .host
                          message: use a lower-case DNS name or an IP address, without a port
                          reason: FieldValueForbidden
                          rule: "!has(self.host) || isIP(self.host) || self.host.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')"
                        - fieldPath: .loadBalancerIP
                          message: use an IP address
                          reason: FieldValueForbidden
                          rule: "!has(self.loadBalancerIP) || isIP(self.loadBalancerIP)"
                      maxItems: 128
                      type: array
                      x-kubernetes-list-map-keys:
                      - nodeId
                      x-kubernetes-list-type: map
                    certificate:
                      description: The source of the TLS certificate. If not set, the cluster's listener CA issues it.
                      properties:
                        alternativeNames:
                          description: |-
                            DNS names and IP addresses to put into the certificate in addition to those that Ottla advertises, for
                            example the name that clients use for `bootstrap.servers`.
                          items:
                            maxLength: 253
                            minLength: 1
                            type: string
                          maxItems: 32
                          type: array
                          x-kubernetes-list-type: set
                        commonName:
                          description: |-
                            With `issuerRef`: the common name to request, or `""` for none. Defaults to one of the certificate's
                            DNS names that has at most 64 bytes, preferably the bootstrap host.
                          maxLength: 64
                          type: string
                        issuerRef:
                          description: The cert-manager issuer from which the operator requests the certificate.
                          properties:
                            group:
                              description: API group of the issuer. Defaults to `cert-manager.io`.
                              maxLength: 253
                              minLength: 1
                              type: string
                            kind:
                              description: Kind of the issuer, for example `ClusterIssuer`. Defaults to `Issuer`.
                              maxLength: 63
                              minLength: 1
                              type: string
                            name:
                              description: Name of the issuer.
                              maxLength: 253
                              minLength: 1
                              type: string
                          required:
                          - name
                          type: object
                        secretName:
                          description: |-
                            Name of a Secret in the cluster's namespace with the keys `tls.crt`, `tls.key` and, unless clients
                            already trust the issuer, `ca.crt`.
                          maxLength: 253
                          minLength: 1
                          type: string
                        subject:
                          description: "With `issuerRef`: the other attributes of the subject to request."
                          properties:
                            countries:
                              description: Two-letter country codes (C).
                              items:
                                maxLength: 2
                                minLength: 2
                                type: string
                              maxItems: 8
                              type: array
                              x-kubernetes-list-type: atomic
                            localities:
                              description: Cities (L).
                              items:
                                maxLength: 128
                                minLength: 1
                                type: string
                              maxItems: 8
                              type: array
                              x-kubernetes-list-type: atomic
                            organizationalUnits:
                              description: Organizational units (OU).
                              items:
                                maxLength: 64
                                minLength: 1
                                type: string
                              maxItems: 8
                              type: array
                              x-kubernetes-list-type: atomic
                            organizations:
                              description: Organizations (O).
                              items:
                                maxLength: 64
                                minLength: 1
                                type: string
                              maxItems: 8
                              type: array
                              x-kubernetes-list-type: atomic
                            provinces:
                              description: States or provinces (ST).
                              items:
                                maxLength: 128
                                minLength: 1
                                type: string
                              maxItems: 8
                              type: array
                              x-kubernetes-list-type: atomic
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: set either secretName or issuerRef, or neither to use the cluster's listener CA
                        reason: FieldValueForbidden
                        rule: "!has(self.secretName) || !has(self.issuerRef)"
                      - fieldPath: .alternativeNames
                        message: "names cannot be added to the certificate in secretName: remove them"
                        reason: FieldValueForbidden
                        rule: "!has(self.secretName) || !has(self.alternativeNames) || size(self.alternativeNames) == 0"
                      - fieldPath: .alternativeNames
                        message: use lower-case DNS names, which may start with '*.', or IP addresses, without a port
                        reason: FieldValueForbidden
                        rule: "!has(self.alternativeNames) || self.alternativeNames.all(name, isIP(name) || name.matches('^([*][.])?[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$'))"
                      - fieldPath: .secretName
                        message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                        reason: FieldValueForbidden
                        rule: "!has(self.secretName) || self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')"
                      - message: "commonName and subject are requested from cert-manager: set issuerRef, or remove them"
                        reason: FieldValueForbidden
                        rule: has(self.issuerRef) || !(has(self.commonName) || has(self.subject))
                      - fieldPath: .commonName
                        message: "a common name has at most 64 bytes in UTF-8: shorten it"
                        reason: FieldValueForbidden
                        rule: "!has(self.commonName) || size(bytes(self.commonName)) <= 64"
                    gateway:
                      description: "For `gateway`: the routes."
                      properties:
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations of the routes.
                          maxProperties: 64
                          type: object
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels of the routes.
                          maxProperties: 64
                          type: object
                        parentRefs:
                          description: The Gateways that the routes attach to. The operator does not create them.
                          items:
                            description: A reference to a Gateway, as in the Gateway API.
                            properties:
                              group:
                                description: API group of the parent. Defaults to `gateway.networking.k8s.io`.
                                maxLength: 253
                                type: string
                              kind:
                                description: Kind of the parent. Defaults to `Gateway`.
                                maxLength: 63
                                minLength: 1
                                type: string
                              name:
                                description: Name of the Gateway.
                                maxLength: 253
                                minLength: 1
                                type: string
                              namespace:
                                description: Namespace of the Gateway. Defaults to that of the cluster.
                                maxLength: 63
                                minLength: 1
                                type: string
                              port:
                                description: Port of a listener of the Gateway.
                                maximum: 65535
                                minimum: 1
                                type: integer
                              sectionName:
                                description: Name of a listener of the Gateway.
                                maxLength: 253
                                minLength: 1
                                type: string
                            required:
                            - name
                            type: object
                          maxItems: 8
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        routeKind:
                          default: TLSRoute
                          description: |-
                            The kind of the routes.
                            TLSRoute: TLS passthrough on one port of the Gateway, with a host name for each broker.
                            TCPRoute: A port of the Gateway for each broker.
                          enum:
                          - TLSRoute
                          - TCPRoute
                          type: string
                      required:
                      - parentRefs
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .parentRefs
                        message: "each TCPRoute attaches to the Gateway's listener with its advertised port: remove sectionName and port"
                        reason: FieldValueForbidden
                        rule: self.routeKind != 'TCPRoute' || !self.parentRefs.exists(parent, has(parent.sectionName) || has(parent.port))
                    ingress:
                      description: "For `ingress`: the Ingresses."
                      properties:
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations of the Ingresses, beside those that request TLS passthrough.
                          maxProperties: 64
                          type: object
                        className:
                          description: Name of an IngressClass whose controller supports TLS passthrough. If not set, the default class.
                          maxLength: 253
                          minLength: 1
                          type: string
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels of the Ingresses.
                          maxProperties: 64
                          type: object
                      type: object
                    minTlsVersion:
                      description: |-
                        The oldest TLS version that clients may use. Defaults to `TLSv1.2`.
                        TLSv1.2: TLS 1.2.
                        TLSv1.3: TLS 1.3.
                      enum:
                      - TLSv1.2
                      - TLSv1.3
                      type: string
                    name:
                      description: "Name of the listener, unique within the cluster: lowercase letters and digits, starting with a letter."
                      maxLength: 11
                      minLength: 1
                      type: string
                    networkPolicyPeers:
                      description: |-
                        The clients that the cluster's NetworkPolicy admits to this listener. If not set, it admits all, but to an `internal`
                        or `cluster-ip` listener without `authentication` or `allowAnonymous` only the cluster's own and granted namespaces.
                      items:
                        description: Clients that may connect, as in a NetworkPolicy.
                        properties:
                          ipBlock:
                            description: Selects IP addresses.
                            properties:
                              cidr:
                                description: The range, such as `192.0.2.0/24`.
                                maxLength: 49
                                minLength: 1
                                type: string
                              except:
                                description: Ranges within it that are excluded.
                                items:
                                  maxLength: 49
                                  minLength: 1
                                  type: string
                                maxItems: 32
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - cidr
                            type: object
                          namespaceSelector:
                            description: Selects namespaces. `{}` selects all.
                            properties:
                              matchExpressions:
                                description: Further requirements.
                                items:
                                  description: A requirement of a label selector.
                                  properties:
                                    key:
                                      description: Key of the label.
                                      maxLength: 317
                                      minLength: 1
                                      type: string
                                    operator:
                                      description: |-
                                        How the label is tested.
                                        In: The label has one of the values.
                                        NotIn: The label has none of the values.
                                        Exists: The label is set.
                                        DoesNotExist: The label is not set.
                                      enum:
                                      - In
                                      - NotIn
                                      - Exists
                                      - DoesNotExist
                                      type: string
                                    values:
                                      description: The values for `In` and `NotIn`.
                                      items:
                                        maxLength: 63
                                        type: string
                                      maxItems: 100
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  required:
                                  - key
                                  - operator
                                  type: object
                                maxItems: 32
                                type: array
                                x-kubernetes-list-type: atomic
                              matchLabels:
                                additionalProperties:
                                  type: string
                                description: Labels that an object must have.
                                maxProperties: 32
                                type: object
                            type: object
                          podSelector:
                            description: Selects pods in the namespaces of `namespaceSelector`, or else in the cluster's namespace.
                            properties:
                              matchExpressions:
                                description: Further requirements.
                                items:
                                  description: A requirement of a label selector.
                                  properties:
                                    key:
                                      description: Key of the label.
                                      maxLength: 317
                                      minLength: 1
                                      type: string
                                    operator:
                                      description: |-
                                        How the label is tested.
                                        In: The label has one of the values.
                                        NotIn: The label has none of the values.
                                        Exists: The label is set.
                                        DoesNotExist: The label is not set.
                                      enum:
                                      - In
                                      - NotIn
                                      - Exists
                                      - DoesNotExist
                                      type: string
                                    values:
                                      description: The values for `In` and `NotIn`.
                                      items:
                                        maxLength: 63
                                        type: string
                                      maxItems: 100
                                      type: array
                                      x-kubernetes-list-type: atomic
                                  required:
                                  - key
                                  - operator
                                  type: object
                                maxItems: 32
                                type: array
                                x-kubernetes-list-type: atomic
                              matchLabels:
                                additionalProperties:
                                  type: string
                                description: Labels that an object must have.
                                maxProperties: 32
                                type: object
                            type: object
                        type: object
                        x-kubernetes-validations:
                        - message: set either ipBlock, or podSelector, namespaceSelector or both
                          reason: FieldValueForbidden
                          rule: has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))
                        - fieldPath: .ipBlock
                          message: use CIDR ranges, such as 192.0.2.0/24 or 2001:db8::/32
                          reason: FieldValueForbidden
                          rule: "!has(self.ipBlock) || (isCIDR(self.ipBlock.cidr) && (!has(self.ipBlock.except) || self.ipBlock.except.all(range, isCIDR(range))))"
                      maxItems: 32
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: atomic
                    port:
                      description: Port that the brokers listen on. Ports 9090, 9091, 9404 and 9405 are reserved by Ottla.
                      maximum: 65535
                      minimum: 1
                      type: integer
                    route:
                      description: "For `route`: the OpenShift Routes."
                      properties:
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations of the Routes.
                          maxProperties: 64
                          type: object
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels of the Routes, for example those that a router shard selects.
                          maxProperties: 64
                          type: object
                      type: object
                    service:
                      description: Settings of the listener's Services. Not for the type `internal`, whose listeners share theirs.
                      properties:
                        allocateLoadBalancerNodePorts:
                          description: "For `loadbalancer`: whether the Services get node ports. Defaults to true."
                          type: boolean
                        annotations:
                          additionalProperties:
                            type: string
                          description: Annotations of all Services of the listener.
                          maxProperties: 64
                          type: object
                        baseNodePort:
                          description: "For `nodeport` and `loadbalancer`: fixes each broker's node port at this number plus its node ID."
                          maximum: 65535
                          minimum: 1
                          type: integer
                        externalTrafficPolicy:
                          description: |-
                            For `nodeport` and `loadbalancer`: which Kubernetes nodes accept connections. Defaults to `Cluster`.
                            Cluster: Every node accepts connections, and hides the client's address.
                            Local: Only the pod's node accepts connections, and the pod sees the client's address.
                          enum:
                          - Cluster
                          - Local
                          type: string
                        ipFamilies:
                          description: The IP families of the Services, the primary one first.
                          items:
                            description: |-
                              An IP family.
                              IPv4: Version 4.
                              IPv6: Version 6.
                            enum:
                            - IPv4
                            - IPv6
                            type: string
                          maxItems: 2
                          type: array
                          x-kubernetes-list-type: atomic
                        ipFamilyPolicy:
                          description: |-
                            Whether the Services have one IP family or both.
                            SingleStack: One family.
                            PreferDualStack: Both families if the Kubernetes cluster has them.
                            RequireDualStack: Both families.
                          enum:
                          - SingleStack
                          - PreferDualStack
                          - RequireDualStack
                          type: string
                        labels:
                          additionalProperties:
                            type: string
                          description: Labels of all Services of the listener.
                          maxProperties: 64
                          type: object
                        loadBalancerClass:
                          description: |-
                            For `loadbalancer`: the implementation of the load balancers. Kubernetes does not allow changing it on
                            an existing Service.
                          maxLength: 317
                          minLength: 1
                          type: string
                        loadBalancerSourceRanges:
                          description: "For `loadbalancer`: the CIDR ranges of the clients that may connect."
                          items:
                            maxLength: 49
                            minLength: 1
                            type: string
                          maxItems: 100
                          type: array
                          x-kubernetes-list-type: atomic
                        perBrokerAnnotations:
                          additionalProperties:
                            type: string
                          description: Annotations of each broker's Service. `{nodeId}` and `{nodePodName}` are replaced in the values.
                          maxProperties: 64
                          type: object
                        shared:
                          description: |-
                            For `loadbalancer`: one load balancer for all brokers, with a port for each. Needs
                            `advertised.basePort`. Defaults to false.
                          type: boolean
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .loadBalancerSourceRanges
                        message: use CIDR ranges, such as 192.0.2.0/24 or 2001:db8::/32
                        reason: FieldValueForbidden
                        rule: "!has(self.loadBalancerSourceRanges) || self.loadBalancerSourceRanges.all(range, isCIDR(range))"
                      - fieldPath: .externalTrafficPolicy
                        message: "a shared load balancer sends every port to every node, so Local would lose connections: use Cluster"
                        reason: FieldValueForbidden
                        rule: "!has(self.shared) || !self.shared || !has(self.externalTrafficPolicy) || self.externalTrafficPolicy != 'Local'"
                      - fieldPath: .perBrokerAnnotations
                        message: "brokers behind a shared load balancer have no Services of their own: use annotations"
                        reason: FieldValueForbidden
                        rule: "!has(self.shared) || !self.shared || !has(self.perBrokerAnnotations)"
                    tls:
                      default: false
                      description: Enables TLS encryption.
                      type: boolean
                    type:
                      description: |-
                        How the listener is exposed.
                        internal: Inside the Kubernetes cluster, through the DNS names of the pods.
                        cluster-ip: Inside the Kubernetes cluster, through a ClusterIP Service per broker.
                        nodeport: Outside the Kubernetes cluster, through NodePort Services.
                        loadbalancer: Outside the Kubernetes cluster, through LoadBalancer Services.
                        gateway: Outside the Kubernetes cluster, through TLSRoutes or TCPRoutes of the Gateway API.
                        ingress: Outside the Kubernetes cluster, through Ingresses with TLS passthrough.
                        route: Outside an OpenShift cluster, through Routes with TLS passthrough.
                      enum:
                      - internal
                      - cluster-ip
                      - nodeport
                      - loadbalancer
                      - gateway
                      - ingress
                      - route
                      type: string
                  required:
                  - name
                  - port
                  - type
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .name
                    message: use lower-case letters and digits, starting with a letter
                    reason: FieldValueForbidden
                    rule: self.name.matches('^[a-z][a-z0-9]*$')
                  - fieldPath: .name
                    message: "'controller' and 'replication' are reserved for Ottla's own listeners: use another name"
                    reason: FieldValueForbidden
                    rule: "!(self.name in ['controller', 'replication'])"
                  - fieldPath: .port
                    message: "ports 9090, 9091, 9404 and 9405 are reserved by Ottla: use another port"
                    reason: FieldValueForbidden
                    rule: "!(self.port in [9090, 9091, 9404, 9405])"
                  - fieldPath: .certificate
                    message: "a certificate is used only with TLS: set tls: true, or remove the field"
                    reason: FieldValueForbidden
                    rule: self.tls || !has(self.certificate)
                  - fieldPath: .minTlsVersion
                    message: "a minimum version applies only with TLS: set tls: true, or remove the field"
                    reason: FieldValueForbidden
                    rule: self.tls || !has(self.minTlsVersion)
                  - fieldPath: .authentication
                    message: "client certificates need TLS: set tls: true"
                    reason: FieldValueForbidden
                    rule: self.tls || !has(self.authentication) || self.authentication.type != 'tls'
                  - fieldPath: .tls
                    message: "whoever reads a ServiceAccount's token can log in with it: set tls: true"
                    reason: FieldValueForbidden
                    rule: self.tls || !has(self.authentication) || self.authentication.type != 'service-account'
                  - fieldPath: .allowAnonymous
                    message: "a listener with authentication admits no anonymous clients: remove either field"
                    reason: FieldValueForbidden
                    rule: "!has(self.authentication) || !has(self.allowAnonymous) || !self.allowAnonymous"
                  - fieldPath: .gateway
                    message: "type gateway needs gateway.parentRefs, and no other type uses them: change the type or the field"
                    reason: FieldValueForbidden
                    rule: (self.type == 'gateway') == has(self.gateway)
                  - fieldPath: .ingress
                    message: "this field applies only to type ingress: remove it"
                    reason: FieldValueForbidden
                    rule: self.type == 'ingress' || !has(self.ingress)
                  - fieldPath: .route
                    message: "this field applies only to type route: remove it"
                    reason: FieldValueForbidden
                    rule: self.type == 'route' || !has(self.route)
                  - fieldPath: .tls
                    message: "OpenShift's router finds a broker by the TLS server name: set tls: true"
                    reason: FieldValueForbidden
                    rule: self.tls || self.type != 'route'
                  - fieldPath: .tls
                    message: "Ingresses and TLSRoutes route by the TLS server name: set tls: true, or use a gateway with routeKind: TCPRoute"
                    reason: FieldValueForbidden
                    rule: self.tls || !(self.type == 'ingress' || (has(self.gateway) && self.gateway.routeKind == 'TLSRoute'))
                  - fieldPath: .bootstrap
                    message: "Ingresses and TLSRoutes need a host name for bootstrapping: set bootstrap.host"
                    reason: FieldValueForbidden
                    rule: (has(self.bootstrap) && has(self.bootstrap.host)) || !(self.type == 'ingress' || (has(self.gateway) && self.gateway.routeKind == 'TLSRoute'))
                  - fieldPath: .advertised
                    message: "the types gateway and ingress need the hosts of the brokers: set advertised.host, as in kafka-{nodeId}.example.com"
                    reason: FieldValueForbidden
                    rule: "!(self.type in ['gateway', 'ingress']) || has(self.brokers) || (has(self.advertised) && has(self.advertised.host))"
                  - fieldPath: .advertised
                    message: "a shared load balancer and TCPRoutes need a port for each broker: set advertised.basePort"
                    reason: FieldValueForbidden
                    rule: has(self.brokers) || (has(self.advertised) && has(self.advertised.basePort)) || !((has(self.service) && has(self.service.shared) && self.service.shared) || (has(self.gateway) && self.gateway.routeKind == 'TCPRoute'))
                  - fieldPath: .advertised
                    message: "nodeAddressType applies only to type nodeport: remove it"
                    reason: FieldValueForbidden
                    rule: self.type == 'nodeport' || !has(self.advertised) || !has(self.advertised.nodeAddressType)
                  - fieldPath: .advertised
                    message: "clusterDomain applies only to the types internal and cluster-ip: remove it"
                    reason: FieldValueForbidden
                    rule: self.type in ['internal', 'cluster-ip'] || !has(self.advertised) || !has(self.advertised.clusterDomain)
                  - fieldPath: .type
                    message: "an internal listener has no Services of its own: use type cluster-ip, or put labels and annotations into spec.services"
                    reason: FieldValueForbidden
                    rule: self.type != 'internal' || !(has(self.service) || (has(self.bootstrap) && (has(self.bootstrap.labels) || has(self.bootstrap.annotations))) || (has(self.brokers) && self.brokers.exists(it, has(it.labels) || has(it.annotations))))
                  - fieldPath: .type
                    message: "nodePort, baseNodePort and externalTrafficPolicy apply only to the types nodeport and loadbalancer: remove them"
                    reason: FieldValueForbidden
                    rule: self.type in ['nodeport', 'loadbalancer'] || !( (has(self.service) && (has(self.service.baseNodePort) || has(self.service.externalTrafficPolicy))) || (has(self.bootstrap) && (has(self.bootstrap.nodePort))) || (has(self.brokers) && self.brokers.exists(it, has(it.nodePort))))
                  - fieldPath: .type
                    message: "shared and the settings of load balancers apply only to type loadbalancer: remove them"
                    reason: FieldValueForbidden
                    rule: self.type == 'loadbalancer' || !((has(self.service) && (has(self.service.shared) || has(self.service.loadBalancerClass) || has(self.service.loadBalancerSourceRanges) || has(self.service.allocateLoadBalancerNodePorts))) || (has(self.bootstrap) && (has(self.bootstrap.loadBalancerIP))) || (has(self.brokers) && self.brokers.exists(it, has(it.loadBalancerIP))))
                  - fieldPath: .brokers
                    message: "brokers behind a shared load balancer have no Services of their own: move loadBalancerIP, labels and annotations to bootstrap"
                    reason: FieldValueForbidden
                    rule: "!has(self.service) || !has(self.service.shared) || !self.service.shared || !has(self.brokers) || !self.brokers.exists(it, has(it.loadBalancerIP) || has(it.labels) || has(it.annotations))"
                  - fieldPath: .authentication
                    message: "anyone who reaches this listener from outside Kubernetes could use it without a login: set authentication, or confirm that with allowAnonymous: true"
                    optionalOldSelf: true
                    reason: FieldValueForbidden
                    rule: self.type in ['internal', 'cluster-ip'] || has(self.authentication) || (has(self.allowAnonymous) && self.allowAnonymous) || (oldSelf.hasValue() && !(oldSelf.value().type in ['internal', 'cluster-ip'] || has(oldSelf.value().authentication) || (has(oldSelf.value().allowAnonymous) && oldSelf.value().allowAnonymous)))
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              logLevel:
                description: |-
                  Log level of all brokers and controllers. A change restarts no pod. If not set, `INFO`.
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
              mirrorNamespaces:
                description: |-
                  Other namespaces whose `KafkaMirrorLink` resources are allowed to use this cluster as their source or
                  target, each limited to the topics and groups with its prefixes.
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
              networkPolicy:
                description: Settings of the cluster's NetworkPolicy.
                properties:
                  enabled:
                    description: |-
                      Whether the operator creates the NetworkPolicy. If false, it deletes the one that it has created.
                      Defaults to true.
                    type: boolean
                  metricsPeers:
                    description: |-
                      The clients that the NetworkPolicy admits to the metrics ports (9404, 9405 and 9407), in addition to
                      the cluster's own pods and the operator. An empty list admits no others. If not set, it admits all.
                    items:
                      description: Clients that may connect, as in a NetworkPolicy.
                      properties:
                        ipBlock:
                          description: Selects IP addresses.
                          properties:
                            cidr:
                              description: The range, such as `192.0.2.0/24`.
                              maxLength: 49
                              minLength: 1
                              type: string
                            except:
                              description: Ranges within it that are excluded.
                              items:
                                maxLength: 49
                                minLength: 1
                                type: string
                              maxItems: 32
                              type: array
                              x-kubernetes-list-type: atomic
                          required:
                          - cidr
                          type: object
                        namespaceSelector:
                          description: Selects namespaces. `{}` selects all.
                          properties:
                            matchExpressions:
                              description: Further requirements.
                              items:
                                description: A requirement of a label selector.
                                properties:
                                  key:
                                    description: Key of the label.
                                    maxLength: 317
                                    minLength: 1
                                    type: string
                                  operator:
                                    description: |-
                                      How the label is tested.
                                      In: The label has one of the values.
                                      NotIn: The label has none of the values.
                                      Exists: The label is set.
                                      DoesNotExist: The label is not set.
                                    enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                    type: string
                                  values:
                                    description: The values for `In` and `NotIn`.
                                    items:
                                      maxLength: 63
                                      type: string
                                    maxItems: 100
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                - key
                                - operator
                                type: object
                              maxItems: 32
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: Labels that an object must have.
                              maxProperties: 32
                              type: object
                          type: object
                        podSelector:
                          description: Selects pods in the namespaces of `namespaceSelector`, or else in the cluster's namespace.
                          properties:
                            matchExpressions:
                              description: Further requirements.
                              items:
                                description: A requirement of a label selector.
                                properties:
                                  key:
                                    description: Key of the label.
                                    maxLength: 317
                                    minLength: 1
                                    type: string
                                  operator:
                                    description: |-
                                      How the label is tested.
                                      In: The label has one of the values.
                                      NotIn: The label has none of the values.
                                      Exists: The label is set.
                                      DoesNotExist: The label is not set.
                                    enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                    type: string
                                  values:
                                    description: The values for `In` and `NotIn`.
                                    items:
                                      maxLength: 63
                                      type: string
                                    maxItems: 100
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                - key
                                - operator
                                type: object
                              maxItems: 32
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: Labels that an object must have.
                              maxProperties: 32
                              type: object
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: set either ipBlock, or podSelector, namespaceSelector or both
                        reason: FieldValueForbidden
                        rule: has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))
                      - fieldPath: .ipBlock
                        message: use CIDR ranges, such as 192.0.2.0/24 or 2001:db8::/32
                        reason: FieldValueForbidden
                        rule: "!has(self.ipBlock) || (isCIDR(self.ipBlock.cidr) && (!has(self.ipBlock.except) || self.ipBlock.except.all(range, isCIDR(range))))"
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              paused:
                default: false
                description: |-
                  If true, the operator makes no changes to the running cluster, except to renew certificates.
                  `status.plan` lists the pending changes.
                type: boolean
              podDisruptionBudget:
                description: Settings of the PodDisruptionBudgets of the nodes and the schema registry.
                properties:
                  enabled:
                    description: |-
                      Whether the operator creates them. If false, it deletes those that it has created, and a drain can evict
                      several brokers at once unless you provide a budget. Defaults to true.
                    type: boolean
                type: object
              pools:
                description: |-
                  Node pools: groups of nodes with the same roles, storage and resources. At least one pool must have
                  the broker role, and at least one the controller role.
                items:
                  description: A group of nodes with the same roles, storage and resources.
                  properties:
                    affinity:
                      description: "Always refused, because this field belongs in the pod template: move it to template.spec.affinity."
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      x-kubernetes-validations:
                      - message: "this field belongs in the pod template: move it to template.spec.affinity"
                        reason: FieldValueForbidden
                        rule: "false"
                    firstNodeId:
                      default: 0
                      description: Node ID of the pool's first node. The other nodes are numbered consecutively from it. Immutable.
                      format: int32
                      maximum: 1000000
                      minimum: 0
                      type: integer
                    name:
                      description: "Name of the pool, unique within the cluster: lowercase letters, digits and '-'. Immutable."
                      maxLength: 40
                      minLength: 1
                      type: string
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
                      description: Number of nodes in the pool.
                      maximum: 1000
                      minimum: 1
                      type: integer
                    resources:
                      description: CPU and memory requests and limits of each node's broker container.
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
                    roles:
                      description: Roles of the pool's nodes (`process.roles`).
                      items:
                        description: |-
                          The role of a node.
                          broker: Stores partitions and handles client requests.
                          controller: Is a voter in the KRaft quorum that manages the cluster metadata.
                        enum:
                        - broker
                        - controller
                        type: string
                      maxItems: 2
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    storage:
                      description: Persistent storage of each node.
                      properties:
                        autoExpand:
                          description: |-
                            Expands a broker's PVC by half when it is 80% full, and before replicas are copied to it that would
                            fill it that far. The StorageClass must allow volume expansion.
                          properties:
                            maxSize:
                              description: The size beyond which a PVC is not expanded.
                              maxLength: 32
                              x-kubernetes-int-or-string: true
                              x-kubernetes-validations:
                              - message: not a quantity of bytes, such as 10Gi, 500M or 1073741824
                                reason: FieldValueForbidden
                                rule: matches(string(self), '^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$')
                          required:
                          - maxSize
                          type: object
                        autoReplace:
                          description: |-
                            Replaces a local volume that has become empty, or whose Kubernetes Node was deleted, if other nodes have all of its
                            data. `{}` enables it.
                          properties:
                            afterSeconds:
                              default: 600
                              description: How long the Node must stay deleted, or the volume empty. A machine that returns with its data in this time keeps it.
                              maximum: 604800
                              minimum: 10
                              type: integer
                          type: object
                        class:
                          description: |-
                            Name of the StorageClass. If not set, the default StorageClass is used. It can be changed only while
                            no PVC of the pool is bound.
                          maxLength: 253
                          minLength: 1
                          type: string
                        metadata:
                          description: Labels and annotations of the PVCs.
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
                        size:
                          description: |-
                            Size of each PersistentVolumeClaim (PVC). It can be increased if the StorageClass allows volume
                            expansion. It can be decreased only to the size that the PVCs have (`status.pools[].boundSize`).
                            The minimum is 64Mi.
                          maxLength: 32
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                          - message: not a quantity of bytes, such as 10Gi, 500M or 1073741824
                            reason: FieldValueForbidden
                            rule: matches(string(self), '^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$')
                        volumeAttributesClassName:
                          description: |-
                            Name of the VolumeAttributesClass of the PVCs, which sets parameters such as IOPS. A change restarts no
                            pod. If it is removed, existing PVCs keep their class. Needs Kubernetes 1.34, or its feature gate.
                          maxLength: 253
                          minLength: 1
                          type: string
                        volumes:
                          description: |-
                            Number of PVCs per node (JBOD). Each is a separate log directory, and the node's partitions are
                            distributed across them. Defaults to 1. Immutable.
                          maximum: 16
                          minimum: 1
                          type: integer
                      required:
                      - size
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .size
                        message: "a volume must be at least 64Mi: is the unit missing, as in 10Gi?"
                        reason: FieldValueForbidden
                        rule: "!isQuantity(string([self.size].map(q, q)[0])) || quantity(string([self.size].map(q, q)[0])).compareTo(quantity('64Mi')) >= 0"
                      - fieldPath: .autoExpand.maxSize
                        message: "the maximum is smaller than storage.size: raise it"
                        reason: FieldValueForbidden
                        rule: "!has(self.autoExpand) || !isQuantity(string([self.autoExpand.maxSize].map(q, q)[0])) || !isQuantity(string([self.size].map(q, q)[0])) || quantity(string([self.autoExpand.maxSize].map(q, q)[0])).compareTo(quantity(string([self.size].map(q, q)[0]))) >= 0"
                      - fieldPath: .volumes
                        message: "the number of volumes is immutable: add a pool with the new number, then remove this pool"
                        reason: FieldValueForbidden
                        rule: "(has(self.volumes) ? self.volumes : 1) == (has(oldSelf.volumes) ? oldSelf.volumes : 1)"
                    template:
                      description: |-
                        Additions to the pool's pods, such as tolerations, a node selector or the resources of the `agent`
                        container. A change triggers a rolling restart.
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
                  required:
                  - name
                  - roles
                  - replicas
                  - storage
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .name
                    message: use lower-case letters, digits and '-', starting and ending with a letter or digit
                    reason: FieldValueForbidden
                    rule: self.name.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')
                  - fieldPath: .firstNodeId
                    message: "firstNodeId is immutable, because volumes are tied to node IDs: restore the previous value"
                    reason: FieldValueForbidden
                    rule: self.firstNodeId == oldSelf.firstNodeId
                  - fieldPath: .roles
                    message: "changing the roles of an existing pool is not supported in this version of Ottla: restore the previous roles"
                    reason: FieldValueForbidden
                    rule: size(self.roles) == size(oldSelf.roles) && self.roles.all(role, role in oldSelf.roles)
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              rack:
                description: |-
                  Enables rack awareness: sets each broker's `broker.rack` from a label of its Kubernetes node, and
                  spreads the pods across those failure domains.
                properties:
                  clientZones:
                    description: |-
                      `{}` makes consumers read from a replica in their own zone, without `client.rack`. The operator derives the
                      zones' subnets from the Nodes. A change restarts no pod.
                    properties:
                      subnets:
                        description: Subnets whose zones are known. They take precedence over what the Nodes show.
                        items:
                          description: A subnet of clients.
                          properties:
                            cidr:
                              description: The addresses, such as `10.0.16.0/20`.
                              maxLength: 43
                              minLength: 1
                              type: string
                            zone:
                              description: "The zone: a value of the label `topologyKey`."
                              maxLength: 63
                              minLength: 1
                              type: string
                          required:
                          - cidr
                          - zone
                          type: object
                          x-kubernetes-validations:
                          - fieldPath: .cidr
                            message: use an address and a prefix length, such as 10.0.16.0/20 or 2001:db8::/64
                            reason: FieldValueForbidden
                            rule: isCIDR(self.cidr)
                          - fieldPath: .zone
                            message: use a value of the label spec.rack.topologyKey, such as eu-west-1a
                            reason: FieldValueForbidden
                            rule: self.zone.matches('^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$')
                        maxItems: 256
                        type: array
                        x-kubernetes-list-map-keys:
                        - cidr
                        x-kubernetes-list-type: map
                    type: object
                  topologyKey:
                    description: |-
                      Key of the Kubernetes node label that identifies the failure domain, for example
                      `topology.kubernetes.io/zone`.
                    maxLength: 317
                    minLength: 1
                    type: string
                required:
                - topologyKey
                type: object
                x-kubernetes-validations:
                - fieldPath: .topologyKey
                  message: "invalid label key: use a label of the Kubernetes nodes, such as topology.kubernetes.io/zone"
                  reason: FieldValueForbidden
                  rule: self.topologyKey.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$') && self.topologyKey.indexOf('/') <= 253
              rebalance:
                default:
                  bytesPerSecond: 50Mi
                  mode: OnScale
                description: Controls automatic partition reassignment, which balances partitions across the brokers.
                properties:
                  bytesPerSecond:
                    default: 50Mi
                    description: |-
                      Replication throttle for reassignments: the bytes per second that each broker may send and receive, in
                      addition to what clients produce to the partitions being reassigned. The operator lowers the rate
                      while replicas of other partitions are out of sync.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: not a quantity of bytes, such as 10Gi, 500M or 1073741824
                      reason: FieldValueForbidden
                      rule: matches(string(self), '^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$')
                  mode:
                    default: OnScale
                    description: |-
                      When the operator reassigns partitions.
                      Off: No automatic rebalancing. New brokers stay empty until partitions are created on them or reassigned
                      manually, and a scale-down waits until the brokers to be removed are empty. Quote the value in YAML
                      (`"Off"`), or kubectl parses it as false.
                      OnScale: When brokers are added or removed.
                      Always: When brokers are added or removed, and whenever the brokers, or the volumes of one broker, are more
                      than 20% out of balance.
                    enum:
                    - "Off"
                    - OnScale
                    - Always
                    type: string
                  strategy:
                    description: |-
                      What is balanced. If not set, a new cluster uses `Load`, and an existing one keeps its strategy, which
                      is `Size` if it was created before version 0.3.
                      Size: Equal bytes, replica counts and leader counts on all brokers.
                      Load: Also each topic's replicas and leaders, and traffic. A broker's share follows the size of its volumes,
                      and replicas leave a volume that is more than 80% full.
                    enum:
                    - Size
                    - Load
                    type: string
                  trafficBytesPerDay:
                    description: |-
                      With the strategy `Load`: the bytes that may be copied in 24 hours to even out traffic. If not set,
                      only leaders move for traffic, which copies nothing.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: not a quantity of bytes, such as 10Gi, 500M or 1073741824
                      reason: FieldValueForbidden
                      rule: matches(string(self), '^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$')
                type: object
                x-kubernetes-validations:
                - fieldPath: .bytesPerSecond
                  message: "the replication throttle must be at least 1Mi per second: is the unit missing, as in 50Mi?"
                  reason: FieldValueForbidden
                  rule: "!isQuantity(string(self.bytesPerSecond)) || quantity(string(self.bytesPerSecond)).compareTo(quantity('1Mi')) >= 0"
              remoteStorage:
                description: |-
                  Enables tiered storage: the bucket for the records of topics with `remote.storage.enable`. A change triggers a
                  rolling restart. An existing cluster also needs `ottla.remote.version: 2` in `features`.
                properties:
                  account:
                    description: "For `azure://`: the storage account."
                    maxLength: 64
                    minLength: 1
                    type: string
                  backup:
                    description: Continuously backs up all topics to the bucket, with group offsets, configs, ACLs, credentials and quotas.
                    type: boolean
                  ca:
                    description: The CAs that verify the endpoint. Defaults to the public CAs.
                    properties:
                      key:
                        description: Key in the Secret. Defaults to `ca.crt`.
                        maxLength: 253
                        minLength: 1
                        type: string
                      secretName:
                        description: Name of the Secret.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - secretName
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .secretName
                      message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                      reason: FieldValueForbidden
                      rule: self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                    - fieldPath: .key
                      message: "this is not a key of a Secret: use letters, digits, '-', '_' and '.', and do not start with '.'"
                      reason: FieldValueForbidden
                      rule: "!has(self.key) || self.key.matches('^[A-Za-z0-9_-][A-Za-z0-9._-]*$')"
                  credentials:
                    description: How the brokers log in. Required, except for a directory.
                    properties:
                      secretName:
                        description: |-
                          For `secret`: a Secret with `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, with `credentials.json`, or with
                          `AZURE_STORAGE_ACCOUNT_KEY`. A change of its content restarts no pod.
                        maxLength: 253
                        minLength: 1
                        type: string
                      type:
                        default: secret
                        description: |-
                          Where they come from.
                          secret: The Secret `secretName`.
                          workload-identity: The cloud identity of the pods' ServiceAccount, whose annotations are in `spec.serviceAccount`.
                          environment: The brokers' environment variables.
                        enum:
                        - secret
                        - workload-identity
                        - environment
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - message: set either secretName, or the type workload-identity or environment
                      reason: FieldValueForbidden
                      rule: has(self.secretName) == (self.type == 'secret')
                    - fieldPath: .secretName
                      message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                      reason: FieldValueForbidden
                      rule: "!has(self.secretName) || self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')"
                  endpoint:
                    description: Address of a compatible store, such as `https://minio.example.com:9000`. Defaults to the provider's.
                    maxLength: 512
                    minLength: 1
                    type: string
                  kmsKey:
                    description: |-
                      The key with which the store encrypts new objects: a KMS key's id, ARN or alias for `s3://`, its resource name
                      for `gs://`, or an encryption scope for `azure://`. Defaults to the bucket's encryption.
                    maxLength: 512
                    minLength: 1
                    type: string
                  movedFrom:
                    description: |-
                      Confirms that a changed `url`, `endpoint` or `account` has all objects of the previous location. Its value is
                      that location, from `status.remoteLocation`.
                    maxLength: 1200
                    minLength: 1
                    type: string
                  proxy:
                    description: A proxy for the connections to the store. Variables such as `HTTPS_PROXY` are ignored.
                    properties:
                      secretName:
                        description: A Secret with the proxy's `username` and `password`. A change of its content restarts no pod.
                        maxLength: 253
                        minLength: 1
                        type: string
                      url:
                        description: "`http://HOST:PORT`. TLS to the store runs inside the tunnel."
                        maxLength: 512
                        minLength: 1
                        type: string
                    required:
                    - url
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .url
                      message: use http://HOST:PORT, also for a store with HTTPS; a login belongs in the Secret secretName
                      reason: FieldValueForbidden
                      rule: self.url.matches('^http://([A-Za-z0-9][A-Za-z0-9._-]*|[[][0-9A-Fa-f:]+[]]):([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])/?$')
                    - fieldPath: .secretName
                      message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                      reason: FieldValueForbidden
                      rule: "!has(self.secretName) || self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')"
                  region:
                    description: "For `s3://`: the bucket's region. Defaults to `us-east-1`."
                    maxLength: 64
                    minLength: 1
                    type: string
                  retentionHoldSeconds:
                    description: |-
                      Ends the retention hold of a restored topic this long after its restore, so that its expired records are deleted.
                      Without it, a hold lasts until an administrator acts. A change applies to existing holds, and restarts no pod.
                    maximum: 315360000
                    minimum: 0
                    type: integer
                  secretBackupKey:
                    description: |-
                      Makes the backup also keep the operator's CAs, the refused certificates and the users' generated credentials,
                      encrypted with this key, so that a rebuild changes nothing for clients. Keep a copy of the key outside Kubernetes.
                    properties:
                      secretName:
                        description: |-
                          A Secret whose entry `key` has at least 32 random characters, as from `openssl rand -base64 32`. After a change of
                          the key, its entry `previous-key` can hold the one before.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - secretName
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .secretName
                      message: "this is not the name of a Secret: use lower-case letters, digits, '-' and '.'"
                      reason: FieldValueForbidden
                      rule: self.secretName.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')
                  takeoverGeneration:
                    description: |-
                      Takes over a bucket whose generation is lower; its previous owner can then only read. The condition
                      `RemoteStorageReady` names the value when one is needed.
                    maximum: 1000000
                    minimum: 1
                    type: integer
                  url:
                    description: |-
                      `s3://BUCKET/PREFIX`, `gs://BUCKET/PREFIX` or `azure://CONTAINER/PREFIX`. Each cluster needs its own prefix.
                      Under `ottla up` also `file:///DIRECTORY`, or `file:NAME` for `buckets/NAME` in the data directory.
                    maxLength: 512
                    minLength: 1
                    type: string
                required:
                - url
                type: object
                x-kubernetes-validations:
                - fieldPath: .url
                  message: use s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or azure://CONTAINER/PREFIX, with letters, digits, '.', '_' and '-'; under 'ottla up' also file:NAME or file:///DIRECTORY
                  reason: FieldValueForbidden
                  rule: self.url.matches('^(s3|gs|azure):/(/[A-Za-z0-9_][A-Za-z0-9._-]*)+/?$') || self.url.matches('^file:([A-Za-z0-9_][A-Za-z0-9._-]*$|///[^/])')
                - fieldPath: .endpoint
                  message: use https://HOST:PORT or http://HOST:PORT, without credentials or a query
                  reason: FieldValueForbidden
                  rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[[A-Za-z0-9][][A-Za-z0-9._:/-]*$')"
                - fieldPath: .region
                  message: only an s3:// URL takes a region, such as eu-west-1
                  reason: FieldValueForbidden
                  rule: "!has(self.region) || self.url.startsWith('s3:') && self.region.matches('^[A-Za-z0-9][A-Za-z0-9_-]*$')"
                - message: an azure:// URL needs account, the name of the storage account in letters and digits; other URLs take none
                  reason: FieldValueForbidden
                  rule: has(self.account) == self.url.startsWith('azure:') && (!has(self.account) || self.account.matches('^[A-Za-z0-9]+$'))
                - message: "a bucket needs credentials: {secretName: NAME}, {type: workload-identity} or {type: environment}"
                  reason: FieldValueForbidden
                  rule: self.url.startsWith('file:') || has(self.credentials)
                - message: "a directory takes no endpoint, ca or credentials: remove them"
                  reason: FieldValueForbidden
                  rule: "!self.url.startsWith('file:') || !(has(self.endpoint) || has(self.ca) || has(self.credentials))"
                - message: "a directory takes no proxy or kmsKey: remove them"
                  reason: FieldValueForbidden
                  rule: "!self.url.startsWith('file:') || !(has(self.proxy) || has(self.kmsKey))"
                - fieldPath: .secretBackupKey
                  message: "the secrets are a part of the backup: set backup to true, or remove this field"
                  reason: FieldValueForbidden
                  rule: "!has(self.secretBackupKey) || has(self.backup) && self.backup"
                - fieldPath: .kmsKey
                  message: use a key's id, ARN or alias for s3://, projects/PROJECT/locations/LOCATION/keyRings/RING/cryptoKeys/KEY for gs://, or the name of an encryption scope for azure://
                  reason: FieldValueForbidden
                  rule: "!has(self.kmsKey) || self.kmsKey.matches('^[A-Za-z0-9][A-Za-z0-9._:/-]*$') && (!self.url.startsWith('gs:') || self.kmsKey.startsWith('projects/')) && (!self.url.startsWith('azure:') || self.kmsKey.matches('^[A-Za-z0-9-]+$'))"
              restore:
                description: |-
                  Fills a new cluster from the backup in the bucket of `remoteStorage`. `{}` restores everything from the newest
                  recovery point, as a drill. It has no effect on a cluster that was created without it.
                properties:
                  exact:
                    description: |-
                      If true, the restore ends exactly at the recovery point, so that later tombstones stay out and a consistent point
                      splits no transaction. If false, it includes the intact records that were uploaded later.
                    type: boolean
                  excludeTopics:
                    description: The exact names of topics that are not restored.
                    items:
                      maxLength: 249
                      minLength: 1
                      type: string
                    maxItems: 200
                    type: array
                    x-kubernetes-list-type: set
                  ifBackupExists:
                    description: |-
                      If true, a new cluster starts empty if the bucket has no backup. Otherwise it restores the backup and takes the
                      bucket over, unless the bucket's owner still runs. So one manifest serves the first day and a disaster.
                    type: boolean
                  point:
                    description: |-
                      The recovery point: `latest`, a name or a pin from `ottla backups list`, or a time in UTC such as
                      `2027-01-31T12:00:00Z` for the newest point before it. Defaults to `latest`.
                    maxLength: 67
                    minLength: 1
                    type: string
                  takeOver:
                    description: |-
                      If true, this cluster becomes the bucket's owner, unless the original still runs. If false, the
                      restore is a drill, which only reads the bucket. Setting it later triggers a rolling restart.
                    type: boolean
                  topics:
                    description: The exact names of the topics to restore. If empty, all topics are restored.
                    items:
                      maxLength: 249
                      minLength: 1
                      type: string
                    maxItems: 200
                    type: array
                    x-kubernetes-list-type: set
                  until:
                    description: |-
                      Ends the restore at a time in UTC such as `2027-01-31T12:00:00Z`, which may lie between two recovery points. It
                      excludes `point` and `exact`.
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
                - fieldPath: .exact
                  message: "a restore ends at a recovery point or at a time: remove either exact or until"
                  reason: FieldValueForbidden
                  rule: "!has(self.until) || !has(self.exact) || !self.exact"
                - fieldPath: .topics
                  message: "ifBackupExists takes the bucket over, which would end the backup of all other topics: remove either field"
                  reason: FieldValueForbidden
                  rule: "!has(self.ifBackupExists) || !self.ifBackupExists || !has(self.topics) || size(self.topics) == 0"
                - fieldPath: .topics
                  message: use exact topic names, with letters, digits, '.', '_' and '-'; patterns are not expanded
                  reason: FieldValueForbidden
                  rule: "!has(self.topics) || self.topics.all(name, name.matches('^[A-Za-z0-9._-]*$'))"
                - fieldPath: .excludeTopics
                  message: use exact topic names, with letters, digits, '.', '_' and '-'; patterns are not expanded
                  reason: FieldValueForbidden
                  rule: "!has(self.excludeTopics) || self.excludeTopics.all(name, name.matches('^[A-Za-z0-9._-]*$'))"
              schemaRegistry:
                description: |-
                  Runs a schema registry with Confluent's REST API. In a secured cluster it serves HTTPS, and with
                  authentication or authorization it requires the login of a Kafka user.
                properties:
                  affinity:
                    description: "Always refused, because this field belongs in the pod template: move it to template.spec.affinity."
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    x-kubernetes-validations:
                    - message: "this field belongs in the pod template: move it to template.spec.affinity"
                      reason: FieldValueForbidden
                      rule: "false"
                  alternativeNames:
                    description: |-
                      Further DNS names and IP addresses at which clients reach the registry. They are added to its
                      certificate, and the first is the host of `status.schemaRegistry.externalUrl` unless there is an Ingress.
                    items:
                      maxLength: 253
                      minLength: 1
                      type: string
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: atomic
                  enabled:
                    description: |-
                      Whether the registry runs. If false, its pods and its Service are deleted; the topic `_schemas` is
                      kept.
                    type: boolean
                  ingress:
                    description: Creates an Ingress for clients outside the Kubernetes cluster.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations of the Ingress. They override those that the operator sets for TLS.
                        maxProperties: 64
                        type: object
                      className:
                        description: Name of an IngressClass. If not set, the default class.
                        maxLength: 253
                        minLength: 1
                        type: string
                      host:
                        description: The DNS name that clients connect to.
                        maxLength: 253
                        minLength: 1
                        type: string
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels of the Ingress.
                        maxProperties: 64
                        type: object
                      secretName:
                        description: |-
                          Name of a TLS Secret with which the Ingress terminates TLS; client certificates then do not reach the
                          registry. If not set, the Ingress passes the registry's own HTTPS or HTTP through.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - host
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .host
                      message: use a lower-case DNS name, without a scheme or a port
                      reason: FieldValueForbidden
                      rule: "!isIP(self.host) && self.host.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$')"
                  networkPolicyPeers:
                    description: |-
                      The clients that the registry's NetworkPolicy admits. If not set, those that some listener admits, or all
                      if the registry has an Ingress or a Service for clients outside.
                    items:
                      description: Clients that may connect, as in a NetworkPolicy.
                      properties:
                        ipBlock:
                          description: Selects IP addresses.
                          properties:
                            cidr:
                              description: The range, such as `192.0.2.0/24`.
                              maxLength: 49
                              minLength: 1
                              type: string
                            except:
                              description: Ranges within it that are excluded.
                              items:
                                maxLength: 49
                                minLength: 1
                                type: string
                              maxItems: 32
                              type: array
                              x-kubernetes-list-type: atomic
                          required:
                          - cidr
                          type: object
                        namespaceSelector:
                          description: Selects namespaces. `{}` selects all.
                          properties:
                            matchExpressions:
                              description: Further requirements.
                              items:
                                description: A requirement of a label selector.
                                properties:
                                  key:
                                    description: Key of the label.
                                    maxLength: 317
                                    minLength: 1
                                    type: string
                                  operator:
                                    description: |-
                                      How the label is tested.
                                      In: The label has one of the values.
                                      NotIn: The label has none of the values.
                                      Exists: The label is set.
                                      DoesNotExist: The label is not set.
                                    enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                    type: string
                                  values:
                                    description: The values for `In` and `NotIn`.
                                    items:
                                      maxLength: 63
                                      type: string
                                    maxItems: 100
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                - key
                                - operator
                                type: object
                              maxItems: 32
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: Labels that an object must have.
                              maxProperties: 32
                              type: object
                          type: object
                        podSelector:
                          description: Selects pods in the namespaces of `namespaceSelector`, or else in the cluster's namespace.
                          properties:
                            matchExpressions:
                              description: Further requirements.
                              items:
                                description: A requirement of a label selector.
                                properties:
                                  key:
                                    description: Key of the label.
                                    maxLength: 317
                                    minLength: 1
                                    type: string
                                  operator:
                                    description: |-
                                      How the label is tested.
                                      In: The label has one of the values.
                                      NotIn: The label has none of the values.
                                      Exists: The label is set.
                                      DoesNotExist: The label is not set.
                                    enum:
                                    - In
                                    - NotIn
                                    - Exists
                                    - DoesNotExist
                                    type: string
                                  values:
                                    description: The values for `In` and `NotIn`.
                                    items:
                                      maxLength: 63
                                      type: string
                                    maxItems: 100
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                - key
                                - operator
                                type: object
                              maxItems: 32
                              type: array
                              x-kubernetes-list-type: atomic
                            matchLabels:
                              additionalProperties:
                                type: string
                              description: Labels that an object must have.
                              maxProperties: 32
                              type: object
                          type: object
                      type: object
                      x-kubernetes-validations:
                      - message: set either ipBlock, or podSelector, namespaceSelector or both
                        reason: FieldValueForbidden
                        rule: has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))
                      - fieldPath: .ipBlock
                        message: use CIDR ranges, such as 192.0.2.0/24 or 2001:db8::/32
                        reason: FieldValueForbidden
                        rule: "!has(self.ipBlock) || (isCIDR(self.ipBlock.cidr) && (!has(self.ipBlock.except) || self.ipBlock.except.all(range, isCIDR(range))))"
                    maxItems: 32
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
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
                    description: Number of pods. Each of them serves reads and writes.
                    maximum: 64
                    minimum: 1
                    type: integer
                  resources:
                    description: CPU and memory requests and limits of each pod's `registry` container.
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
                  service:
                    description: Settings of the registry's Service.
                    properties:
                      annotations:
                        additionalProperties:
                          type: string
                        description: Annotations of the Service.
                        maxProperties: 64
                        type: object
                      externalTrafficPolicy:
                        description: |-
                          For `NodePort` and `LoadBalancer`: `Local` keeps the clients' addresses for the NetworkPolicy, and only
                          Kubernetes nodes with a registry pod accept connections.
                          Cluster: Every node accepts connections, and hides the client's address.
                          Local: Only the pod's node accepts connections, and the pod sees the client's address.
                        enum:
                        - Cluster
                        - Local
                        type: string
                      labels:
                        additionalProperties:
                          type: string
                        description: Labels of the Service.
                        maxProperties: 64
                        type: object
                      loadBalancerClass:
                        description: "For `LoadBalancer`: the implementation of the load balancer."
                        maxLength: 317
                        minLength: 1
                        type: string
                      loadBalancerSourceRanges:
                        description: "For `LoadBalancer`: the CIDR ranges of the clients that may connect."
                        items:
                          maxLength: 49
                          minLength: 1
                          type: string
                        maxItems: 100
                        type: array
                        x-kubernetes-list-type: atomic
                      nodePort:
                        description: "For `NodePort` and `LoadBalancer`: a fixed node port. If not set, Kubernetes allocates one."
                        maximum: 65535
                        minimum: 1
                        type: integer
                      type:
                        default: ClusterIP
                        description: |-
                          The type of the Service.
                          ClusterIP: Only inside the Kubernetes cluster.
                          NodePort: Also on a port of each Kubernetes node.
                          LoadBalancer: Also through a load balancer.
                        enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                        type: string
                    type: object
                    x-kubernetes-validations:
                    - fieldPath: .type
                      message: nodePort and externalTrafficPolicy need the type NodePort or LoadBalancer
                      reason: FieldValueForbidden
                      rule: self.type != 'ClusterIP' || !(has(self.nodePort) || has(self.externalTrafficPolicy))
                    - fieldPath: .type
                      message: loadBalancerClass and loadBalancerSourceRanges need the type LoadBalancer
                      reason: FieldValueForbidden
                      rule: self.type == 'LoadBalancer' || !has(self.loadBalancerClass) && (!has(self.loadBalancerSourceRanges) || size(self.loadBalancerSourceRanges) == 0)
                    - fieldPath: .loadBalancerSourceRanges
                      message: use CIDR ranges, such as 192.0.2.0/24 or 2001:db8::/32
                      reason: FieldValueForbidden
                      rule: "!has(self.loadBalancerSourceRanges) || self.loadBalancerSourceRanges.all(range, isCIDR(range))"
                  template:
                    description: Additions to the registry's pods, such as tolerations or a node selector.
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
                required:
                - enabled
                type: object
                x-kubernetes-validations:
                - fieldPath: .alternativeNames
                  message: use lower-case DNS names, which may start with '*.', or IP addresses, without a port
                  reason: FieldValueForbidden
                  rule: "!has(self.alternativeNames) || self.alternativeNames.all(name, isIP(name) || name.matches('^([*][.])?[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$'))"
              serviceAccount:
                description: Labels and annotations of the pods' ServiceAccount.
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
              services:
                description: Labels and annotations of all Services of the cluster.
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
              state:
                default: Running
                description: |-
                  Whether the cluster is running or stopped.
                  Running: All pods run.
                  Stopped: All pods are shut down once every replica is in sync. The PVCs are kept, and the cluster resumes with
                  its data when the state is set back to `Running`. A cluster with a backup first writes a recovery point.
                enum:
                - Running
                - Stopped
                type: string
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
                description: |-
                  Rules for the names, partitions, replicas, configs and deletion of topics. They hold for every client, and every
                  matching policy applies. A change restarts no pod and changes no topic.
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
            - pools
            - listeners
            type: object
            x-kubernetes-validations:
            - fieldPath: .pools
              message: "no pool has the broker role: add it to at least one pool"
              reason: FieldValueForbidden
              rule: self.pools.exists(pool, 'broker' in pool.roles)
            - fieldPath: .pools
              message: "the KRaft quorum needs 1, 3 or 5 nodes with the controller role: change the replicas or roles of a pool; for more brokers, add a pool to spec.pools, such as {name: brokers, roles: [broker], replicas: 1, firstNodeId: 100, storage: {size: 10Gi}}"
              reason: FieldValueForbidden
              rule: self.pools.filter(pool, 'controller' in pool.roles).map(pool, pool.replicas).sum() in [1, 3, 5]
            - fieldPath: .pools
              message: "the node IDs of two pools overlap: change the firstNodeId of one of them"
              reason: FieldValueForbidden
              rule: self.pools.all(one, self.pools.exists_one(other, other.firstNodeId < one.firstNodeId + one.replicas && one.firstNodeId < other.firstNodeId + other.replicas))
            - fieldPath: .listeners
              message: "two listeners have the same port: give each listener its own port"
              reason: FieldValueForbidden
              rule: self.listeners.all(one, self.listeners.exists_one(other, other.port == one.port))
            - fieldPath: .listeners
              message: "no listener is of type internal: add one, for clients inside the Kubernetes cluster"
              reason: FieldValueForbidden
              rule: self.listeners.exists(listener, listener.type == 'internal')
            - fieldPath: .image
              message: "invalid image reference: use a form such as registry.example.com/ottla:0.1.0"
              reason: FieldValueForbidden
              rule: "!has(self.image) || self.image.matches('^[A-Za-z0-9._/:@-]+$')"
            - fieldPath: .fencedBroker
              message: "no broker has this node ID: use the number at the end of the broker's pod name"
              reason: FieldValueForbidden
              rule: "!has(self.fencedBroker) || self.pools.exists(pool, 'broker' in pool.roles && pool.firstNodeId <= self.fencedBroker && self.fencedBroker < pool.firstNodeId + pool.replicas)"
            - fieldPath: .fencedBroker
              message: "this broker is also the only controller and cannot be fenced: scale to three controllers first"
              reason: FieldValueForbidden
              rule: "!has(self.fencedBroker) || self.pools.exists(pool, 'controller' in pool.roles && (pool.replicas > 1 || pool.firstNodeId != self.fencedBroker))"
            - fieldPath: .pools
              message: "a pool reuses the node IDs of an existing pool, whose volumes hold data: give it another firstNodeId, or restore the old pool name"
              reason: FieldValueForbidden
              rule: self.pools.all(pool, oldSelf.pools.all(old, old.name == pool.name || pool.firstNodeId >= old.firstNodeId + old.replicas || old.firstNodeId >= pool.firstNodeId + pool.replicas))
            - fieldPath: .schemaRegistry
              message: "the cluster has authorization, so the schema registry requires logins, but no listener has authentication: add one to spec.listeners, such as {name: scram, port: 9096, type: internal, tls: true, authentication: {type: scram-sha-512}}"
              reason: FieldValueForbidden
              rule: "!has(self.schemaRegistry) || !self.schemaRegistry.enabled || !has(self.authorization) || self.listeners.exists(listener, has(listener.authentication))"
            - fieldPath: .delegationTokens
              message: "tokens log in through SASL: add a listener whose authentication.type is kerberos, oauth, plain, scram-sha-512 or scram-sha-256"
              reason: FieldValueForbidden
              rule: "!has(self.delegationTokens) || (has(self.delegationTokens.enabled) && !self.delegationTokens.enabled) || self.listeners.exists(it, has(it.authentication) && !(it.authentication.type in ['tls', 'service-account']))"
            - fieldPath: .schemaRegistry
              message: "the schema registry takes no Kerberos tickets, so no client could log in: add a listener with another authentication, such as {name: scram, port: 9096, type: internal, tls: true, authentication: {type: scram-sha-512}}"
              reason: FieldValueForbidden
              rule: "!has(self.schemaRegistry) || !self.schemaRegistry.enabled || self.listeners.all(it, !has(it.authentication)) || self.listeners.exists(it, has(it.authentication) && it.authentication.type != 'kerberos')"
            - fieldPath: .listeners
              message: "every pod can log in at a listener with the authentication service-account, so the cluster needs ACLs: set spec.authorization: {type: simple}"
              reason: FieldValueForbidden
              rule: has(self.authorization) || self.listeners.all(listener, !has(listener.authentication) || listener.authentication.type != 'service-account')
            - fieldPath: .restore
              message: a restore needs spec.remoteStorage with the bucket and prefix of the original cluster
              reason: FieldValueForbidden
              rule: "!has(self.restore) || has(self.remoteStorage)"
            - fieldPath: .bootstrapServices
              message: "an entry names a listener that the cluster does not have: use a name from spec.listeners"
              reason: FieldValueForbidden
              rule: "!has(self.bootstrapServices) || self.bootstrapServices.all(service, !has(service.listener) || self.listeners.exists(listener, listener.name == service.listener))"
            - fieldPath: .bucketTransport
              message: "the brokers need zones: set spec.rack, such as {topologyKey: topology.kubernetes.io/zone}"
              reason: FieldValueForbidden
              rule: "!has(self.bucketTransport) || has(self.rack)"
            - fieldPath: .bucketTransport
              message: "the brokers need a store and its credentials: set spec.remoteStorage"
              reason: FieldValueForbidden
              rule: "!has(self.bucketTransport) || has(self.remoteStorage)"
            - fieldPath: .bucketTransport.url
              message: use another bucket with the scheme of spec.remoteStorage.url, or remove this field to share that bucket
              reason: FieldValueForbidden
              rule: "!has(self.bucketTransport) || !has(self.bucketTransport.url) || !has(self.remoteStorage) || self.bucketTransport.url != self.remoteStorage.url && self.bucketTransport.url.startsWith('s3:') == self.remoteStorage.url.startsWith('s3:') && self.bucketTransport.url.startsWith('gs:') == self.remoteStorage.url.startsWith('gs:') && self.bucketTransport.url.startsWith('azure:') == self.remoteStorage.url.startsWith('azure:')"
          status:
            default: {}
            description: Observed state of a `KafkaCluster`.
            properties:
              backup:
                description: The newest recovery point of the backup. The condition `BackupReady` says whether it is too old.
                properties:
                  inconsistency:
                    description: |-
                      Why the point is not consistent across partitions and group offsets, so that an exact restore may split transactions.
                      Absent if it is consistent.
                    type: string
                  lackingPartitions:
                    description: Number of partitions that were unavailable, so that the point lacks their last records. Absent if none was.
                    minimum: 0
                    type: integer
                  point:
                    description: Its name, for `spec.restore.point`.
                    type: string
                  pointTime:
                    description: A restore has everything that was committed before this time, in RFC 3339 format.
                    type: string
                  verifiedPoint:
                    description: Name of the newest recovery point that the brokers have verified.
                    type: string
                  verifiedPointTime:
                    description: Time of that point, in RFC 3339 format.
                    type: string
                  warning:
                    description: What should be changed, although the backup works.
                    type: string
                required:
                - point
                - pointTime
                type: object
              backupBeforeStop:
                description: "The last recovery point before `state: Stopped`."
                properties:
                  after:
                    description: Set once the brokers have accepted the request. A point fulfils it if its name sorts after this text.
                    type: string
                  message:
                    description: Why there is no point, or what the point lacks.
                    type: string
                  point:
                    description: Name of the point that has fulfilled the request.
                    type: string
                  requestTime:
                    description: Time of the request, in RFC 3339 format.
                    type: string
                  state:
                    description: |-
                      State of the request.
                      Pending: The point is not written yet.
                      Complete: The point has everything that was committed before the request.
                      Incomplete: The point lacks the last records of unavailable partitions.
                      Failed: No point was written.
                    enum:
                    - Pending
                    - Complete
                    - Incomplete
                    - Failed
                    type: string
                  value:
                    description: Value of the annotation, if that made the request.
                    type: string
                required:
                - requestTime
                - state
                type: object
              backupRequest:
                description: The recovery point that the annotation `ottla.dev/backup` has last requested.
                properties:
                  after:
                    description: Set once the brokers have accepted the request. A point fulfils it if its name sorts after this text.
                    type: string
                  message:
                    description: Why there is no point, or what the point lacks.
                    type: string
                  point:
                    description: Name of the point that has fulfilled the request.
                    type: string
                  requestTime:
                    description: Time of the request, in RFC 3339 format.
                    type: string
                  state:
                    description: |-
                      State of the request.
                      Pending: The point is not written yet.
                      Complete: The point has everything that was committed before the request.
                      Incomplete: The point lacks the last records of unavailable partitions.
                      Failed: No point was written.
                    enum:
                    - Pending
                    - Complete
                    - Incomplete
                    - Failed
                    type: string
                  value:
                    description: Value of the annotation, if that made the request.
                    type: string
                required:
                - requestTime
                - state
                type: object
              balancedBrokers:
                description: |-
                  IDs of the brokers that have received their share of the partitions. Partitions are reassigned to the
                  other brokers once all nodes are ready.
                items:
                  format: int32
                  type: integer
                type: array
              balancing:
                description: Present if the cluster is balanced with the strategy `Load`.
                properties:
                  traffic:
                    description: |-
                      With `rebalance.mode: Always`: `Measuring` until the operator has 30 minutes of traffic, then
                      `Measured`; or `Unsupported` if a broker's image cannot report it.
                    type: string
                  warnings:
                    description: "With `rebalance.mode: Always`: imbalances that no reassignment can remove."
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              balancingHistory:
                description: The recent rebalances that limit the next ones. A restarted operator continues from it.
                properties:
                  cooldownUntil:
                    description: |-
                      Replaces `cooldowns` if they are too many to list: a restarted operator leaves all partitions in place
                      until this time, in RFC 3339.
                    type: string
                  cooldowns:
                    description: The partitions that stay where they were moved.
                    items:
                      description: Partitions of one topic that were moved recently.
                      properties:
                        partitions:
                          description: Indexes of the partitions.
                          items:
                            format: int32
                            type: integer
                          type: array
                          x-kubernetes-list-type: atomic
                        topic:
                          description: Name of the topic.
                          type: string
                        until:
                          description: Until when they stay, in RFC 3339.
                          type: string
                      required:
                      - topic
                      - partitions
                      - until
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  trafficCopies:
                    description: The copies that count against `rebalance.trafficBytesPerDay`.
                    items:
                      description: What one rebalance has copied to even out traffic.
                      properties:
                        bytes:
                          description: Number of bytes.
                          minimum: 0
                          type: integer
                        until:
                          description: Until when they count, in RFC 3339.
                          type: string
                      required:
                      - bytes
                      - until
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              bucketWait:
                description: |-
                  Present while a new cluster with a backup has not owned its bucket yet. It is not ready until then.
                  NewVolumes: The operator has created them, so the cluster is empty.
                  ExistingVolumes: They are older than the status. If they have topics, the cluster's other resources do not wait.
                enum:
                - NewVolumes
                - ExistingVolumes
                type: string
              certificateAuthorities:
                description: The CAs that the operator manages for listeners and client certificates.
                items:
                  description: The state of the listener CA or the clients CA.
                  properties:
                    name:
                      description: "`listener` or `clients`."
                      type: string
                    nextStep:
                      description: Time at which the phase of a replacement ends, in RFC 3339 format.
                      type: string
                    notAfter:
                      description: Time at which the CA that signs expires, in RFC 3339 format.
                      type: string
                    phase:
                      description: |-
                        `Steady`; `PublishingNew` while a new CA is trusted but does not sign yet; or `RetiringOld` while the
                        new CA signs and the old one is still trusted.
                      type: string
                  required:
                  - name
                  - notAfter
                  - phase
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              clusterId:
                description: Kafka cluster ID.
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
              failedVolumes:
                description: |-
                  Volumes whose I/O errors have stopped a node. Each is listed until 15 minutes after that node has
                  last stopped and is running again, or until its pod is replaced.
                items:
                  description: A volume whose I/O error has stopped a node.
                  properties:
                    message:
                      description: The error with which the container exited.
                      type: string
                    pod:
                      description: Name of the node's pod.
                      type: string
                    pvc:
                      description: Name of the PersistentVolumeClaim.
                      type: string
                  required:
                  - pvc
                  - pod
                  - message
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - pvc
                x-kubernetes-list-type: map
              features:
                additionalProperties:
                  description: The levels of a Kafka feature.
                  properties:
                    level:
                      description: Finalized level that the cluster uses.
                      maximum: 32767
                      minimum: -32768
                      type: integer
                    supported:
                      description: Highest level that the current image supports, and so the maximum for `spec.features`.
                      maximum: 32767
                      minimum: -32768
                      type: integer
                  required:
                  - level
                  - supported
                  type: object
                description: Kafka feature levels, by feature name.
                type: object
              image:
                description: The image with which all nodes were last ready.
                type: string
              inheritedMetadata:
                description: The `spec.inheritedMetadata` that users and workers have. It stays while that is invalid or the cluster is paused.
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
              listeners:
                description: Bootstrap addresses of the listeners.
                items:
                  description: What clients need to connect to a listener.
                  properties:
                    audience:
                      description: "For `service-account`: the `audience` of the `serviceAccountToken` that pods must mount."
                      type: string
                    bootstrap:
                      description: "Value for the clients' `bootstrap.servers`: a comma-separated list of `host:port`."
                      type: string
                    certificateNotAfter:
                      description: Time at which the listener's certificate expires, in RFC 3339 format.
                      type: string
                    certificates:
                      description: |-
                        The CA certificates that clients must trust, in PEM format. Empty without TLS, and for a certificate
                        whose Secret has no `ca.crt`.
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    missingNames:
                      description: |-
                        Advertised host names and addresses that the listener's certificate lacks. Clients that verify host
                        names cannot connect to them.
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    missingPrincipals:
                      description: Those of `servicePrincipals` for which the brokers have no AES key. Clients cannot log in at these hosts.
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    name:
                      description: Name of the listener in `spec.listeners`.
                      type: string
                    saslMechanism:
                      description: Value for the clients' `sasl.mechanism`, if the listener uses SASL.
                      type: string
                    securityProtocol:
                      description: Value for the clients' `security.protocol`.
                      type: string
                    servicePrincipals:
                      description: "For `kerberos`: the principals for which clients request tickets, one for each advertised host."
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                  required:
                  - name
                  - bootstrap
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              lostVolumes:
                description: "With `storage.autoReplace`: the local volumes that are empty, or whose Kubernetes Nodes were deleted."
                items:
                  description: A local volume that is empty, or whose Kubernetes Node was deleted.
                  properties:
                    machine:
                      description: The Kubernetes node, as the PersistentVolume's node affinity names it.
                      type: string
                    pod:
                      description: Name of the pod that needs it.
                      type: string
                    pvc:
                      description: Name of the PersistentVolumeClaim.
                      type: string
                    since:
                      description: When the operator first found the Node missing or the volume empty, in RFC 3339.
                      type: string
                  required:
                  - pvc
                  - pod
                  - machine
                  - since
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - pvc
                x-kubernetes-list-type: map
              nodes:
                description: Number of ready nodes and total number of nodes, for example `1/1`.
                type: string
              observedGeneration:
                default: -1
                description: The `metadata.generation` that this status is based on; -1 until the first reconciliation.
                format: int64
                type: integer
              plan:
                description: Pending changes to the running cluster.
                properties:
                  approved:
                    description: Whether the plan was approved and has begun. It then finishes even if the approval annotation is removed.
                    type: boolean
                  clients:
                    description: Other effects of the plan on clients.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  hash:
                    description: |-
                      Hash of the desired state. Set the `ottla.dev/approved-plan` annotation to this value to approve the plan. That is
                      needed with `spec.changes.mode: Approve`, and for a narrower NetworkPolicy.
                    type: string
                  moves:
                    description: Pending and ongoing partition reassignments, between brokers or between the volumes of one broker.
                    properties:
                      brokers:
                        description: The load of each broker before and after the whole plan.
                        items:
                          description: What a plan does to a broker.
                          properties:
                            after:
                              description: Its expected load after the plan.
                              properties:
                                bytes:
                                  description: Size of the replicas on its volumes.
                                  minimum: 0
                                  type: integer
                                bytesPerSecond:
                                  description: What it receives and sends, including replication, if that was measured.
                                  minimum: 0
                                  type: integer
                                leaders:
                                  description: Number of partitions of which it is the preferred leader.
                                  minimum: 0
                                  type: integer
                                replicas:
                                  description: Number of replicas.
                                  minimum: 0
                                  type: integer
                                volumePercent:
                                  description: How full its volumes are, if that is known.
                                  minimum: 0
                                  type: integer
                              required:
                              - replicas
                              - leaders
                              - bytes
                              type: object
                            before:
                              description: Its load when the plan was made.
                              properties:
                                bytes:
                                  description: Size of the replicas on its volumes.
                                  minimum: 0
                                  type: integer
                                bytesPerSecond:
                                  description: What it receives and sends, including replication, if that was measured.
                                  minimum: 0
                                  type: integer
                                leaders:
                                  description: Number of partitions of which it is the preferred leader.
                                  minimum: 0
                                  type: integer
                                replicas:
                                  description: Number of replicas.
                                  minimum: 0
                                  type: integer
                                volumePercent:
                                  description: How full its volumes are, if that is known.
                                  minimum: 0
                                  type: integer
                              required:
                              - replicas
                              - leaders
                              - bytes
                              type: object
                            id:
                              description: ID of the broker.
                              format: int32
                              type: integer
                          required:
                          - id
                          - before
                          - after
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      bytes:
                        description: Number of bytes left to copy.
                        minimum: 0
                        type: integer
                      names:
                        description: The partitions, with one entry per topic, for example `orders-0,3,4`. Long lists are truncated.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      partitions:
                        description: Number of partitions whose reassignment has not completed.
                        minimum: 0
                        type: integer
                      reasons:
                        description: Why the partitions of the whole plan move.
                        items:
                          description: The partitions that move for one reason.
                          properties:
                            message:
                              description: Human-readable reason.
                              type: string
                            names:
                              description: The partitions, in the format of `moves.names`.
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            partitions:
                              description: Number of partitions.
                              minimum: 0
                              type: integer
                            reason:
                              description: Machine-readable reason, in CamelCase.
                              type: string
                          required:
                          - reason
                          - message
                          - partitions
                          - names
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                      rebalance:
                        default: true
                        description: |-
                          True if partitions are being rebalanced across brokers; false if the reassignments only change the
                          replication factor of topics.
                        type: boolean
                      seconds:
                        description: Minimum remaining time in seconds, at the current replication throttle.
                        minimum: 0
                        type: integer
                      since:
                        description: |-
                          Time at which the operator process that wrote this status started to manage the reassignments, in RFC
                          3339 format.
                        type: string
                    required:
                    - partitions
                    - bytes
                    type: object
                  restarts:
                    description: Pending pod restarts, with their reasons.
                    items:
                      description: A pending pod restart.
                      properties:
                        pod:
                          description: Name of the pod.
                          type: string
                        reasons:
                          description: Reasons for the restart, most urgent first.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - pod
                      - reasons
                      type: object
                    type: array
                    x-kubernetes-list-map-keys:
                    - pod
                    x-kubernetes-list-type: map
                  unavailable:
                    description: |-
                      Partitions that will be unavailable while one of their brokers restarts, because they have no more
                      replicas than `min.insync.replicas`. The format is that of `moves.names`.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  withoutRestart:
                    description: Pending changes that do not require a restart.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                required:
                - hash
                type: object
              pools:
                description: Node counts and storage of each pool.
                items:
                  description: The node counts and the storage of a pool.
                  properties:
                    boundClass:
                      description: StorageClass of the pool's bound PVCs, if they all have the same.
                      maxLength: 253
                      type: string
                    boundSize:
                      description: |-
                        Size of the pool's smallest bound PersistentVolumeClaim (PVC), or `0` if none is bound. `storage.size`
                        can be decreased to this value.
                      maxLength: 32
                      type: string
                    ignoredRestartedAt:
                      description: |-
                        The value of the pod template's annotation `kubectl.kubernetes.io/restartedAt` when the operator first saw
                        the pool, or empty. That value restarts no pod; any other does.
                      type: string
                    name:
                      description: Name of the pool in `spec.pools`.
                      type: string
                    ready:
                      description: Number of ready nodes in the pool.
                      minimum: 0
                      type: integer
                    replicas:
                      description: Number of nodes in the pool.
                      minimum: 0
                      type: integer
                  required:
                  - name
                  - replicas
                  - ready
                  type: object
                maxItems: 128
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              preview:
                description: Dry-run result for the spec in the `ottla.dev/preview` annotation, which `ottla plan` sets.
                properties:
                  of:
                    description: CRC-32C of the `ottla.dev/preview` annotation that this result belongs to.
                    type: string
                  plan:
                    description: Changes that the proposed spec would make to the running cluster. Absent if there are none.
                    properties:
                      approved:
                        description: Whether the plan was approved and has begun. It then finishes even if the approval annotation is removed.
                        type: boolean
                      clients:
                        description: Other effects of the plan on clients.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      hash:
                        description: |-
                          Hash of the desired state. Set the `ottla.dev/approved-plan` annotation to this value to approve the plan. That is
                          needed with `spec.changes.mode: Approve`, and for a narrower NetworkPolicy.
                        type: string
                      moves:
                        description: Pending and ongoing partition reassignments, between brokers or between the volumes of one broker.
                        properties:
                          brokers:
                            description: The load of each broker before and after the whole plan.
                            items:
                              description: What a plan does to a broker.
                              properties:
                                after:
                                  description: Its expected load after the plan.
                                  properties:
                                    bytes:
                                      description: Size of the replicas on its volumes.
                                      minimum: 0
                                      type: integer
                                    bytesPerSecond:
                                      description: What it receives and sends, including replication, if that was measured.
                                      minimum: 0
                                      type: integer
                                    leaders:
                                      description: Number of partitions of which it is the preferred leader.
                                      minimum: 0
                                      type: integer
                                    replicas:
                                      description: Number of replicas.
                                      minimum: 0
                                      type: integer
                                    volumePercent:
                                      description: How full its volumes are, if that is known.
                                      minimum: 0
                                      type: integer
                                  required:
                                  - replicas
                                  - leaders
                                  - bytes
                                  type: object
                                before:
                                  description: Its load when the plan was made.
                                  properties:
                                    bytes:
                                      description: Size of the replicas on its volumes.
                                      minimum: 0
                                      type: integer
                                    bytesPerSecond:
                                      description: What it receives and sends, including replication, if that was measured.
                                      minimum: 0
                                      type: integer
                                    leaders:
                                      description: Number of partitions of which it is the preferred leader.
                                      minimum: 0
                                      type: integer
                                    replicas:
                                      description: Number of replicas.
                                      minimum: 0
                                      type: integer
                                    volumePercent:
                                      description: How full its volumes are, if that is known.
                                      minimum: 0
                                      type: integer
                                  required:
                                  - replicas
                                  - leaders
                                  - bytes
                                  type: object
                                id:
                                  description: ID of the broker.
                                  format: int32
                                  type: integer
                              required:
                              - id
                              - before
                              - after
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          bytes:
                            description: Number of bytes left to copy.
                            minimum: 0
                            type: integer
                          names:
                            description: The partitions, with one entry per topic, for example `orders-0,3,4`. Long lists are truncated.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                          partitions:
                            description: Number of partitions whose reassignment has not completed.
                            minimum: 0
                            type: integer
                          reasons:
                            description: Why the partitions of the whole plan move.
                            items:
                              description: The partitions that move for one reason.
                              properties:
                                message:
                                  description: Human-readable reason.
                                  type: string
                                names:
                                  description: The partitions, in the format of `moves.names`.
                                  items:
                                    type: string
                                  type: array
                                  x-kubernetes-list-type: atomic
                                partitions:
                                  description: Number of partitions.
                                  minimum: 0
                                  type: integer
                                reason:
                                  description: Machine-readable reason, in CamelCase.
                                  type: string
                              required:
                              - reason
                              - message
                              - partitions
                              - names
                              type: object
                            type: array
                            x-kubernetes-list-type: atomic
                          rebalance:
                            default: true
                            description: |-
                              True if partitions are being rebalanced across brokers; false if the reassignments only change the
                              replication factor of topics.
                            type: boolean
                          seconds:
                            description: Minimum remaining time in seconds, at the current replication throttle.
                            minimum: 0
                            type: integer
                          since:
                            description: |-
                              Time at which the operator process that wrote this status started to manage the reassignments, in RFC
                              3339 format.
                            type: string
                        required:
                        - partitions
                        - bytes
                        type: object
                      restarts:
                        description: Pending pod restarts, with their reasons.
                        items:
                          description: A pending pod restart.
                          properties:
                            pod:
                              description: Name of the pod.
                              type: string
                            reasons:
                              description: Reasons for the restart, most urgent first.
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                          required:
                          - pod
                          - reasons
                          type: object
                        type: array
                        x-kubernetes-list-map-keys:
                        - pod
                        x-kubernetes-list-type: map
                      unavailable:
                        description: |-
                          Partitions that will be unavailable while one of their brokers restarts, because they have no more
                          replicas than `min.insync.replicas`. The format is that of `moves.names`.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      withoutRestart:
                        description: Pending changes that do not require a restart.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                    required:
                    - hash
                    type: object
                  problems:
                    description: Problems that would block the proposed spec.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                required:
                - of
                type: object
              remoteLocation:
                description: Where the objects of tiered topics are, once the cluster has owned a bucket.
                type: string
              restore:
                description: The restore that created the cluster. The condition `Restored` names its problem.
                properties:
                  downloadBytes:
                    description: Size of the topics that are not tiered, and so must be downloaded.
                    minimum: 0
                    type: integer
                  downloadedBytes:
                    description: Number of bytes that are downloaded.
                    minimum: 0
                    type: integer
                  drill:
                    description: Whether the cluster only reads the bucket.
                    type: boolean
                  heldTopics:
                    description: Number of topics whose retention is held, because it would delete restored records at once. Absent if none is.
                    minimum: 0
                    type: integer
                  inheritedConfig:
                    description: The broker config keys that have the original's values, until `spec.config` sets them.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  partitions:
                    description: Number of partitions to restore.
                    minimum: 0
                    type: integer
                  phase:
                    description: "`Pending` until a broker reports it, then `Verifying`, `Metadata`, `Records` and `Complete`."
                    type: string
                  point:
                    description: Name of the recovery point, once it is chosen.
                    type: string
                  pointTime:
                    description: Time of the recovery point, in RFC 3339 format.
                    type: string
                  restoredPartitions:
                    description: Number of partitions that are restored.
                    minimum: 0
                    type: integer
                  until:
                    description: The time at which the restore ends, if one was requested, in RFC 3339 format.
                    type: string
                  warning:
                    description: What the restore lacks of its recovery point, and which topics' retention is held.
                    type: string
                required:
                - phase
                - drill
                type: object
              schemaRegistry:
                description: The schema registry, once it is deployed.
                properties:
                  certificates:
                    description: The CA certificates that clients must trust, in PEM format. Empty without TLS.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  externalUrl:
                    description: The same for clients outside the Kubernetes cluster, once an Ingress, a load balancer or a node port exists.
                    type: string
                  readyReplicas:
                    description: Number of ready pods.
                    minimum: 0
                    type: integer
                  replicas:
                    description: Number of pods that should run.
                    minimum: 0
                    type: integer
                  url:
                    description: Value for the clients' `schema.registry.url`.
                    type: string
                required:
                - url
                - replicas
                - readyReplicas
                type: object
              secretRestore:
                description: "With `remoteStorage.secretBackupKey`: whether this resource has got the secrets of an earlier one from the bucket."
                properties:
                  phase:
                    description: |-
                      How far it is. The cluster and its other resources wait during `Pending` and `Loading`.
                      Pending: The bucket has not been read yet, so the CAs may still be replaced.
                      Drill: The bucket is another cluster's. This one has CAs and passwords of its own until it takes the bucket over.
                      Loading: The CAs are restored, and the brokers get time to load them.
                      Complete: The CAs are in use. Each user gets its credentials when its resource appears.
                      NothingFound: The bucket had no secrets of an earlier `KafkaCluster`.
                    enum:
                    - Pending
                    - Drill
                    - Loading
                    - Complete
                    - NothingFound
                    type: string
                  time:
                    description: When the CAs were restored, in RFC 3339.
                    type: string
                required:
                - phase
                type: object
              topicPolicies:
                description: |-
                  Present while the operator manages the brokers' topic policies. The condition `TopicPoliciesReady` says whether
                  those of the spec are enforced.
                properties:
                  enforcedHash:
                    description: Hash of the policies that a broker has last reported, if it had any.
                    type: string
                type: object
              unmanaged:
                description: What Kafka has, and no resource declares. That is information, and affects no condition.
                properties:
                  acls:
                    description: The ACLs of principals for which no `KafkaUser` has `spec.authorization`.
                    properties:
                      count:
                        description: How many there are.
                        minimum: 0
                        type: integer
                      names:
                        description: The first 50, each shortened to 300 bytes.
                        items:
                          type: string
                        type: array
                    required:
                    - count
                    type: object
                  retainedTopics:
                    description: Those of `topics` whose `KafkaTopic` was deleted. A resource in the same namespace takes such a topic back.
                    properties:
                      count:
                        description: How many there are.
                        minimum: 0
                        type: integer
                      largest:
                        description: The 50 largest.
                        items:
                          description: A topic that has outlived its `KafkaTopic`.
                          properties:
                            name:
                              description: Name of the topic in Kafka.
                              type: string
                            resource:
                              description: Name of the deleted `KafkaTopic`, after its namespace and a slash if that is not the cluster's.
                              type: string
                            sizeBytes:
                              description: The size of all its replicas on the brokers' volumes. Absent if a broker did not report its part.
                              format: int64
                              type: integer
                          required:
                          - name
                          - resource
                          type: object
                        type: array
                        x-kubernetes-list-type: atomic
                    required:
                    - count
                    type: object
                  suspendedUsers:
                    description: The users with a password or an ALLOW that is suspended, because no resource claims it.
                    properties:
                      count:
                        description: How many there are.
                        minimum: 0
                        type: integer
                      names:
                        description: The first 50, each shortened to 300 bytes.
                        items:
                          type: string
                        type: array
                    required:
                    - count
                    type: object
                  topics:
                    description: The topics without a `KafkaTopic`, except internal ones and the read-only copies of links.
                    properties:
                      count:
                        description: How many there are.
                        minimum: 0
                        type: integer
                      names:
                        description: The first 50, each shortened to 300 bytes.
                        items:
                          type: string
                        type: array
                    required:
                    - count
                    type: object
                  unclaimedUsers:
                    description: Those of `users` that a `KafkaUser` has owned, and that have kept their access without having been released.
                    properties:
                      count:
                        description: How many there are.
                        minimum: 0
                        type: integer
                      names:
                        description: The first 50, each shortened to 300 bytes.
                        items:
                          type: string
                        type: array
                    required:
                    - count
                    type: object
                  users:
                    description: The users with a password or an ACL, and without a `KafkaUser`.
                    properties:
                      count:
                        description: How many there are.
                        minimum: 0
                        type: integer
                      names:
                        description: The first 50, each shortened to 300 bytes.
                        items:
                          type: string
                        type: array
                    required:
                    - count
                    type: object
                type: object
              upgradingTo:
                description: |-
                  The operator's new image, while this cluster is being upgraded to it. Clusters that follow the
                  operator's image (the chart's `upgradeClusters`) are upgraded one at a time.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .metadata.name
          message: "use at most 40 lower-case letters, digits and '-', starting with a letter: Services are named after it"
          reason: FieldValueForbidden
          rule: self.metadata.name.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
        - fieldPath: .spec.pools
          message: "the cluster name and a pool name have more than 51 characters together: shorten one"
          reason: FieldValueForbidden
          rule: self.spec.pools.all(pool, size(self.metadata.name) + size(pool.name) <= 51)
        - fieldPath: .spec.pools
          message: "volumes cannot shrink: use the previous storage.size, or at least the size that the pool's PVCs have (status.pools[].boundSize)"
          reason: FieldValueForbidden
          rule: self.spec.pools.all(pool, oldSelf.spec.pools.all(old, old.name != pool.name || !isQuantity(string([pool.storage.size].map(q, q)[0])) || !isQuantity(string([old.storage.size].map(q, q)[0])) || quantity(string([pool.storage.size].map(q, q)[0])).compareTo(quantity(string([old.storage.size].map(q, q)[0]))) >= 0 || has(oldSelf.status) && has(oldSelf.status.pools) && oldSelf.status.pools.exists(live, live.name == pool.name && has(live.boundSize) && isQuantity(live.boundSize) && quantity(string([pool.storage.size].map(q, q)[0])).compareTo(quantity(live.boundSize)) >= 0)))
        - fieldPath: .spec.pools
          message: "the storage class is immutable once a PVC of the pool is bound: restore the previous storage.class, and add a pool with the new class to move the data"
          reason: FieldValueForbidden
          rule: self.spec.pools.all(pool, oldSelf.spec.pools.all(old, old.name != pool.name || has(pool.storage.class) == has(old.storage.class) && (!has(pool.storage.class) || pool.storage.class == old.storage.class) || has(oldSelf.status) && has(oldSelf.status.pools) && oldSelf.status.pools.exists(live, live.name == pool.name && (has(live.boundSize) && live.boundSize == '0' || has(live.boundClass) && has(pool.storage.class) && live.boundClass == pool.storage.class))))
    served: true
    storage: true
    subresources:
      status: {}
