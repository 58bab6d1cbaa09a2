# Made from the types in operator/api: cargo run -p ottla-api --example generate-crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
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
      priority: 0
      type: string
    - jsonPath: .status.conditions[?(@.type=="Ready")].reason
      name: Status
      priority: 0
      type: string
    - jsonPath: .status.nodes
      name: Nodes
      priority: 0
      type: string
    - jsonPath: .status.listeners[*].bootstrap
      name: Bootstrap
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      priority: 0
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
            description: What is wanted of a cluster.
            properties:
              changes:
                default:
                  mode: Automatic
                description: How changes are carried out.
                properties:
                  allowUnavailable:
                    description: |-
                      Whether partitions may be unavailable while a broker restarts that have no more replicas than a write needs
                      (`min.insync.replicas`). If not, such a restart waits. The default is true for clusters of one broker, else
                      false.
                    type: boolean
                  mode:
                    default: Automatic
                    description: |-
                      At once, or after approval.
                      Automatic: Plans are carried out at once.
                      Approve: A plan waits in `status.plan` until the annotation `ottla.dev/approved-plan` of the cluster is its hash.
                    enum:
                    - Automatic
                    - Approve
                    type: string
                  windows:
                    description: When changes of what runs may be made; at any time when there are none. Pods that do not get on are mended at once.
                    items:
                      description: A time that comes again and again.
                      properties:
                        cron:
                          description: 'When it begins, as in a CronJob: minute, hour, day of the month, month, day of the week.'
                          maxLength: 100
                          minLength: 9
                          type: string
                        duration:
                          description: How long it is, as in `90m` or `4h`.
                          maxLength: 5
                          minLength: 2
                          type: string
                        timeZone:
                          description: Where the clock is that counts, as in `Europe/Prague`; UTC when missing.
                          maxLength: 64
                          minLength: 1
                          type: string
                      required:
                      - cron
                      - duration
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .cron
                        message: use five fields, as in '0 2 * * sat' for every Saturday at two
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
                  x-kubernetes-int-or-string: true
                description: Keys of `server.properties`; booleans quoted.
                maxProperties: 200
                type: object
              deletionPolicy:
                default: Retain
                description: |-
                  What becomes of the volumes when the cluster is deleted.
                  Retain: They stay; the same resource applied again finds them.
                  Delete: They are deleted.
                enum:
                - Retain
                - Delete
                type: string
              features:
                additionalProperties:
                  maximum: 255
                  minimum: 0
                  type: integer
                description: |-
                  Levels of Kafka's features, as `metadata.version: 30`; those that are not named stay as they are. A level is
                  raised once no node has to restart any more. After that an older image may not start.
                maxProperties: 16
                type: object
              fencedBroker:
                description: |-
                  The id of a broker whose process shall not run. Its pod and its volume stay, to be looked into; restarts of others
                  and moves of partitions wait meanwhile.
                format: int32
                maximum: 1001000
                minimum: 0
                type: integer
              image:
                description: |-
                  The image of the nodes; another one restarts them, one after the other. Without it a new cluster gets the
                  operator's own, and keeps the one that it has last served with (`status.image`).
                maxLength: 512
                minLength: 1
                type: string
              listeners:
                description: 'Where clients connect. One of type internal is needed: brokers use it among themselves.'
                items:
                  description: Where clients connect.
                  properties:
                    authentication:
                      description: How clients prove who they are. Not built yet.
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    name:
                      description: 'The listener''s name within its cluster: lower-case letters and digits, a letter first.'
                      maxLength: 11
                      minLength: 1
                      type: string
                    port:
                      description: The port of the brokers. 9090, 9091, 9404 and 9405 are Ottla's own.
                      maximum: 65535
                      minimum: 1
                      type: integer
                    tls:
                      default: false
                      description: Encrypts the connections. Not built yet.
                      type: boolean
                    type:
                      description: |-
                        How it is reached.
                        internal: From inside the Kubernetes cluster, by the pods' names.
                        cluster-ip: From inside, by a Service each. Not built yet.
                        nodeport: From outside, by ports of the Kubernetes nodes.
                        loadbalancer: From outside, by load balancers. Not built yet.
                        gateway: From outside, by the Gateway API. Not built yet.
                      enum:
                      - internal
                      - cluster-ip
                      - nodeport
                      - loadbalancer
                      - gateway
                      type: string
                  required:
                  - name
                  - port
                  - type
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .name
                    message: use lower-case letters and digits, a letter first
                    reason: FieldValueForbidden
                    rule: self.name.matches('^[a-z][a-z0-9]*$')
                  - fieldPath: .name
                    message: '''controller'' and ''replication'' are the nodes'' own listeners: use another name'
                    reason: FieldValueForbidden
                    rule: '!(self.name in [''controller'', ''replication''])'
                  - fieldPath: .port
                    message: '9090, 9091, 9404 and 9405 are Ottla''s own ports: use another one'
                    reason: FieldValueForbidden
                    rule: '!(self.port in [9090, 9091, 9404, 9405])'
                  - fieldPath: .type
                    message: 'listeners of this type are not built yet in this version of Ottla: use internal or nodeport'
                    reason: FieldValueForbidden
                    rule: self.type in ['internal', 'nodeport']
                  - fieldPath: .tls
                    message: 'TLS is not built yet in this version of Ottla: remove the field'
                    reason: FieldValueForbidden
                    rule: '!self.tls'
                  - fieldPath: .authentication
                    message: 'authentication is not built yet in this version of Ottla: remove the field'
                    reason: FieldValueForbidden
                    rule: '!has(self.authentication)'
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              paused:
                default: false
                description: Leaves everything that runs as it is; `status.plan` says what would be done.
                type: boolean
              pools:
                description: The nodes, in groups of the same kind. At least one broker and one controller role among them.
                items:
                  description: Nodes of the same kind.
                  properties:
                    firstNodeId:
                      default: 0
                      description: The id of the pool's first node; further nodes count on from it. Cannot be changed.
                      format: int32
                      maximum: 1000000
                      minimum: 0
                      type: integer
                    name:
                      description: 'The pool''s name within its cluster: lower-case letters, digits and ''-''. Cannot be changed.'
                      maxLength: 40
                      minLength: 1
                      type: string
                    replicas:
                      description: How many nodes it has.
                      maximum: 1000
                      minimum: 1
                      type: integer
                    resources:
                      description: What each broker may use of its machine.
                      properties:
                        limits:
                          additionalProperties:
                            maxLength: 4096
                            x-kubernetes-int-or-string: true
                          description: What it can never exceed.
                          maxProperties: 2
                          type: object
                          x-kubernetes-validations:
                          - message: only cpu and memory can be set
                            reason: FieldValueForbidden
                            rule: self.all(name, name in ['cpu', 'memory'])
                          - message: 'use quantities, as in {cpu: 500m, memory: 2Gi}'
                            reason: FieldValueForbidden
                            rule: self.all(name, string(self[name]).matches('^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$'))
                          - message: 'less than 32Mi of memory is not enough for a broker: is the unit missing, as in 1Gi?'
                            reason: FieldValueForbidden
                            rule: '!(''memory'' in self) || !isQuantity(string(self[''memory''])) || quantity(string(self[''memory''])).compareTo(quantity(''32Mi'')) >= 0'
                        requests:
                          additionalProperties:
                            maxLength: 4096
                            x-kubernetes-int-or-string: true
                          description: What it is sure to get.
                          maxProperties: 2
                          type: object
                          x-kubernetes-validations:
                          - message: only cpu and memory can be set
                            reason: FieldValueForbidden
                            rule: self.all(name, name in ['cpu', 'memory'])
                          - message: 'use quantities, as in {cpu: 500m, memory: 2Gi}'
                            reason: FieldValueForbidden
                            rule: self.all(name, string(self[name]).matches('^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$'))
                          - message: 'less than 32Mi of memory is not enough for a broker: is the unit missing, as in 1Gi?'
                            reason: FieldValueForbidden
                            rule: '!(''memory'' in self) || !isQuantity(string(self[''memory''])) || quantity(string(self[''memory''])).compareTo(quantity(''32Mi'')) >= 0'
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .requests
                        message: 'a request is larger than its limit: raise the limit'
                        reason: FieldValueForbidden
                        rule: '!has(self.requests) || !has(self.limits) || self.requests.all(name, !(name in self.limits) || !isQuantity(string(self.requests[name])) || !isQuantity(string(self.limits[name])) || quantity(string(self.requests[name])).compareTo(quantity(string(self.limits[name]))) <= 0)'
                    roles:
                      description: What its nodes do.
                      items:
                        description: |-
                          What a node does.
                          broker: Keeps partitions and serves clients.
                          controller: Votes on the cluster's metadata.
                        enum:
                        - broker
                        - controller
                        type: string
                      maxItems: 2
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    storage:
                      description: Each node's volumes.
                      properties:
                        class:
                          description: The storage class; the default one when missing. Cannot be changed.
                          maxLength: 253
                          minLength: 1
                          type: string
                        size:
                          description: The size of each; can grow, never shrink.
                          maxLength: 32
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                          - message: not a quantity of bytes, such as 10Gi, 500M or 1073741824
                            reason: FieldValueForbidden
                            rule: string(self).matches('^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$')
                        volumes:
                          description: How many each node has, each a log directory of its own; partitions are shared out among them. Cannot be changed.
                          maximum: 16
                          minimum: 1
                          type: integer
                      required:
                      - size
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .size
                        message: 'less than 64Mi is no volume for a broker: is the unit missing, as in 10Gi?'
                        reason: FieldValueForbidden
                        rule: '!isQuantity(string(self.size)) || quantity(string(self.size)).compareTo(quantity(''64Mi'')) >= 0'
                      - fieldPath: .size
                        message: 'volumes can grow, not shrink: use the old size or more'
                        reason: FieldValueForbidden
                        rule: '!isQuantity(string(self.size)) || !isQuantity(string(oldSelf.size)) || quantity(string(self.size)).compareTo(quantity(string(oldSelf.size))) >= 0'
                      - fieldPath: .class
                        message: 'a volume cannot change its storage class: use the old one'
                        reason: FieldValueForbidden
                        rule: has(self.class) == has(oldSelf.class) && (!has(self.class) || self.class == oldSelf.class)
                      - fieldPath: .volumes
                        message: 'the nodes of a pool keep their number of volumes: add a pool with the new one, and remove this one'
                        reason: FieldValueForbidden
                        rule: '(has(self.volumes) ? self.volumes : 1) == (has(oldSelf.volumes) ? oldSelf.volumes : 1)'
                  required:
                  - name
                  - roles
                  - replicas
                  - storage
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .name
                    message: use lower-case letters, digits and '-', neither first nor last
                    reason: FieldValueForbidden
                    rule: self.name.matches('^[a-z0-9]([a-z0-9-]*[a-z0-9])?$')
                  - fieldPath: .firstNodeId
                    message: 'a node''s id cannot be changed, its volume belongs to it: use the old one'
                    reason: FieldValueForbidden
                    rule: self.firstNodeId == oldSelf.firstNodeId
                  - fieldPath: .roles
                    message: 'other roles for nodes that are there are not built yet in this version of Ottla: use the old ones'
                    reason: FieldValueForbidden
                    rule: size(self.roles) == size(oldSelf.roles) && self.roles.all(role, role in oldSelf.roles)
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              rack:
                description: Tells Kafka in which failure domain each broker is (`broker.rack`), and spreads them over these.
                properties:
                  topologyKey:
                    description: The label of the Kubernetes nodes that names their failure domain, as in `topology.kubernetes.io/zone`.
                    maxLength: 317
                    minLength: 1
                    type: string
                required:
                - topologyKey
                type: object
                x-kubernetes-validations:
                - fieldPath: .topologyKey
                  message: 'this is no name of a label: use one that the Kubernetes nodes have, as in topology.kubernetes.io/zone'
                  reason: FieldValueForbidden
                  rule: self.topologyKey.matches('^([a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$') && self.topologyKey.indexOf('/') <= 253
              rebalance:
                default:
                  bytesPerSecond: 50Mi
                  mode: OnScale
                description: When partitions are moved, so that all brokers have their share.
                properties:
                  bytesPerSecond:
                    default: 50Mi
                    description: |-
                      How many bytes a second each broker may send and receive for it, beside what clients write to the partitions that
                      move. It is less while other replicas are not in sync.
                    maxLength: 32
                    x-kubernetes-int-or-string: true
                    x-kubernetes-validations:
                    - message: not a quantity of bytes, such as 10Gi, 500M or 1073741824
                      reason: FieldValueForbidden
                      rule: string(self).matches('^[0-9]{1,15}([.][0-9]{1,9})?([mkMGTP]|[KMGTP]i)?$')
                  mode:
                    default: OnScale
                    description: |-
                      What makes partitions move.
                      Off: Nothing: new brokers stay empty until partitions are created on them or moved by hand, and a broker that is to go
                      stays until it is empty. In YAML it needs quotes, or kubectl takes it for false.
                      OnScale: Brokers that come and go.
                      Always: Any difference between the brokers that is worth it.
                    enum:
                    - "Off"
                    - OnScale
                    - Always
                    type: string
                type: object
                x-kubernetes-validations:
                - fieldPath: .bytesPerSecond
                  message: 'with less than 1Mi a second partitions hardly move: is the unit missing, as in 50Mi?'
                  reason: FieldValueForbidden
                  rule: '!isQuantity(string(self.bytesPerSecond)) || quantity(string(self.bytesPerSecond)).compareTo(quantity(''1Mi'')) >= 0'
              state:
                default: Running
                description: |-
                  Whether the cluster runs.
                  Running: It has all its pods.
                  Stopped: All pods end once every replica is in sync. The volumes stay, and a cluster that runs again goes on from them.
                enum:
                - Running
                - Stopped
                type: string
              topicNamespaces:
                description: Other namespaces whose `KafkaTopic` resources may belong to this cluster; `*` stands for all.
                items:
                  maxLength: 63
                  minLength: 1
                  type: string
                maxItems: 100
                type: array
                x-kubernetes-list-type: set
            required:
            - pools
            - listeners
            type: object
            x-kubernetes-validations:
            - fieldPath: .pools
              message: 'no pool has the role broker: add it to one, somebody has to keep the records'
              reason: FieldValueForbidden
              rule: self.pools.exists(pool, 'broker' in pool.roles)
            - fieldPath: .pools
              message: the nodes with the role controller vote on the cluster's metadata, which needs 1, 3 or 5 of them
              reason: FieldValueForbidden
              rule: self.pools.filter(pool, 'controller' in pool.roles).map(pool, pool.replicas).sum() in [1, 3, 5]
            - fieldPath: .pools
              message: 'two pools have a node id in common: give one of them another firstNodeId'
              reason: FieldValueForbidden
              rule: self.pools.all(one, self.pools.exists_one(other, other.firstNodeId < one.firstNodeId + one.replicas && one.firstNodeId < other.firstNodeId + other.replicas))
            - fieldPath: .listeners
              message: 'two listeners have the same port: give each its own'
              reason: FieldValueForbidden
              rule: self.listeners.all(one, self.listeners.exists_one(other, other.port == one.port))
            - fieldPath: .listeners
              message: 'no listener is of type internal: add one, brokers use it among themselves'
              reason: FieldValueForbidden
              rule: self.listeners.exists(listener, listener.type == 'internal')
            - fieldPath: .config
              message: 'settings of one listener (listener.name.…) are not built yet in this version of Ottla: remove them'
              reason: FieldValueForbidden
              rule: '!has(self.config) || self.config.all(key, !key.startsWith(''listener.name.''))'
            - fieldPath: .image
              message: 'this is not the name of an image: write it as in registry.example.com/ottla:0.1.0'
              reason: FieldValueForbidden
              rule: '!has(self.image) || self.image.matches(''^[A-Za-z0-9._/:@-]+$'')'
            - fieldPath: .fencedBroker
              message: 'no broker has this id: use the number that the name of its pod ends in'
              reason: FieldValueForbidden
              rule: '!has(self.fencedBroker) || self.pools.exists(pool, ''broker'' in pool.roles && pool.firstNodeId <= self.fencedBroker && self.fencedBroker < pool.firstNodeId + pool.replicas)'
            - fieldPath: .fencedBroker
              message: 'this broker is the only controller too, and no other can do without it: have three controllers first'
              reason: FieldValueForbidden
              rule: '!has(self.fencedBroker) || self.pools.exists(pool, ''controller'' in pool.roles && (pool.replicas > 1 || pool.firstNodeId != self.fencedBroker))'
            - fieldPath: .pools
              message: 'a pool has node ids of another one that was there before, whose volumes have data: give it another firstNodeId, or the old name'
              reason: FieldValueForbidden
              rule: self.pools.all(pool, oldSelf.pools.all(old, old.name == pool.name || pool.firstNodeId >= old.firstNodeId + old.replicas || old.firstNodeId >= pool.firstNodeId + pool.replicas))
            - fieldPath: .config['process.roles']
              message: 'this key is set by Ottla: use spec.pools[].roles'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''process.roles'' in self.config)'
            - fieldPath: .config['node.id']
              message: 'this key is set by Ottla: use spec.pools[].firstNodeId'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''node.id'' in self.config)'
            - fieldPath: .config['broker.id']
              message: 'this key is set by Ottla: use spec.pools[].firstNodeId'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''broker.id'' in self.config)'
            - fieldPath: .config['listeners']
              message: 'this key is set by Ottla: use spec.listeners'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''listeners'' in self.config)'
            - fieldPath: .config['advertised.listeners']
              message: 'this key is set by Ottla: use spec.listeners'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''advertised.listeners'' in self.config)'
            - fieldPath: .config['listener.security.protocol.map']
              message: 'this key is set by Ottla: use spec.listeners'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''listener.security.protocol.map'' in self.config)'
            - fieldPath: .config['inter.broker.listener.name']
              message: 'this key is set by Ottla: remove it'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''inter.broker.listener.name'' in self.config)'
            - fieldPath: .config['security.inter.broker.protocol']
              message: 'this key is set by Ottla: remove it'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''security.inter.broker.protocol'' in self.config)'
            - fieldPath: .config['early.start.listeners']
              message: 'this key is set by Ottla: remove it'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''early.start.listeners'' in self.config)'
            - fieldPath: .config['controller.listener.names']
              message: 'this key is set by Ottla: remove it'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''controller.listener.names'' in self.config)'
            - fieldPath: .config['controller.quorum.voters']
              message: 'this key is set by Ottla: remove it'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''controller.quorum.voters'' in self.config)'
            - fieldPath: .config['controller.quorum.bootstrap.servers']
              message: 'this key is set by Ottla: remove it'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''controller.quorum.bootstrap.servers'' in self.config)'
            - fieldPath: .config['controller.quorum.auto.join.enable']
              message: 'this key is set by Ottla: use spec.pools[].replicas'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''controller.quorum.auto.join.enable'' in self.config)'
            - fieldPath: .config['log.dirs']
              message: 'this key is set by Ottla: use spec.pools[].storage'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''log.dirs'' in self.config)'
            - fieldPath: .config['log.dir']
              message: 'this key is set by Ottla: use spec.pools[].storage'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''log.dir'' in self.config)'
            - fieldPath: .config['metadata.log.dir']
              message: 'this key is set by Ottla: use spec.pools[].storage'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''metadata.log.dir'' in self.config)'
            - fieldPath: .config['cordoned.log.dirs']
              message: 'this key is set by Ottla: use spec.pools[].replicas'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''cordoned.log.dirs'' in self.config)'
            - fieldPath: .config['broker.rack']
              message: 'this key is set by Ottla: use spec.rack'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''broker.rack'' in self.config)'
            - fieldPath: .config['ottla.http.listener']
              message: 'this key is set by Ottla: remove it'
              reason: FieldValueForbidden
              rule: '!has(self.config) || !(''ottla.http.listener'' in self.config)'
          status:
            default: {}
            description: What the operator says of a `KafkaCluster`.
            properties:
              balancedBrokers:
                description: The brokers that have got their share of the partitions. Others get theirs once all nodes are ready.
                items:
                  format: int32
                  type: integer
                type: array
              clusterId:
                description: Kafka's id of the cluster.
                type: string
              conditions:
                description: '`Ready` always; `Reconciling` while something changes; `Stalled` when a person must act.'
                items:
                  description: One aspect of a resource's state, as in all of Kubernetes.
                  properties:
                    lastTransitionTime:
                      description: When `status` changed last, in RFC 3339.
                      type: string
                    message:
                      description: Why, for people, and what to do next.
                      type: string
                    observedGeneration:
                      description: The generation of the resource that this is about.
                      format: int64
                      type: integer
                    reason:
                      description: Why, in one CamelCase word.
                      type: string
                    status:
                      description: '`True`, `False` or `Unknown`.'
                      type: string
                    type:
                      description: '`Ready`, `Reconciling`, `Stalled`, or one of the domain''s.'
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
              features:
                additionalProperties:
                  description: One of Kafka's features.
                  properties:
                    level:
                      description: The level that the cluster uses.
                      maximum: 32767
                      minimum: -32768
                      type: integer
                    supported:
                      description: The highest that `spec.features` can ask for with this image.
                      maximum: 32767
                      minimum: -32768
                      type: integer
                  required:
                  - level
                  - supported
                  type: object
                description: Kafka's features, by name.
                type: object
              image:
                description: The image that all nodes have last served with.
                type: string
              listeners:
                description: Where clients connect.
                items:
                  description: Where clients connect.
                  properties:
                    bootstrap:
                      description: '`host:port`, several separated by commas.'
                      type: string
                    name:
                      description: The listener's name in the spec.
                      type: string
                  required:
                  - name
                  - bootstrap
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              nodes:
                description: Ready nodes of all, as `1/1`.
                type: string
              observedGeneration:
                default: -1
                description: The generation that the rest is about; -1 until the operator has looked.
                format: int64
                type: integer
              plan:
                description: What is still to be done to what runs.
                properties:
                  clients:
                    description: What else clients will notice.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  hash:
                    description: 'Names what is wanted, for `changes.mode: Approve`.'
                    type: string
                  moves:
                    description: Partitions that are to move between brokers, or between the volumes of one.
                    properties:
                      bytes:
                        description: What is left to copy for them.
                        minimum: 0
                        type: integer
                      names:
                        description: Which ones, by topic, as `orders-0,3,4`; of many only the first.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      partitions:
                        description: How many have not arrived yet.
                        minimum: 0
                        type: integer
                      rebalance:
                        default: true
                        description: Whether brokers get or lose their share, and not only topics some replicas.
                        type: boolean
                      seconds:
                        description: How long that takes at least, as fast as brokers may copy now.
                        minimum: 0
                        type: integer
                      since:
                        description: Since when the operator that wrote this looks after them, in RFC 3339.
                        type: string
                    required:
                    - partitions
                    - bytes
                    type: object
                  restarts:
                    description: Restarts that are to come, with their reasons.
                    items:
                      description: A restart that is to come.
                      properties:
                        pod:
                          description: The pod.
                          type: string
                        reasons:
                          description: Why, most urgent first.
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
                      Partitions that are unavailable while one of their brokers restarts, as in `moves.names`: they have no more replicas
                      than a write needs.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                  withoutRestart:
                    description: What changes without a restart, as far as it waits.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                required:
                - hash
                type: object
              pools:
                description: The pools' nodes.
                items:
                  description: A pool's nodes.
                  properties:
                    name:
                      description: The pool's name in the spec.
                      type: string
                    ready:
                      description: How many of them are ready.
                      minimum: 0
                      type: integer
                    replicas:
                      description: How many nodes there are.
                      minimum: 0
                      type: integer
                  required:
                  - name
                  - replicas
                  - ready
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              preview:
                description: What another spec would change, for whoever asks by the annotation `ottla.dev/preview`, as `ottla plan` does.
                properties:
                  of:
                    description: The CRC-32C of the annotation that is answered.
                    type: string
                  plan:
                    description: What would be done to what runs; nothing when it would stay as it is.
                    properties:
                      clients:
                        description: What else clients will notice.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      hash:
                        description: 'Names what is wanted, for `changes.mode: Approve`.'
                        type: string
                      moves:
                        description: Partitions that are to move between brokers, or between the volumes of one.
                        properties:
                          bytes:
                            description: What is left to copy for them.
                            minimum: 0
                            type: integer
                          names:
                            description: Which ones, by topic, as `orders-0,3,4`; of many only the first.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                          partitions:
                            description: How many have not arrived yet.
                            minimum: 0
                            type: integer
                          rebalance:
                            default: true
                            description: Whether brokers get or lose their share, and not only topics some replicas.
                            type: boolean
                          seconds:
                            description: How long that takes at least, as fast as brokers may copy now.
                            minimum: 0
                            type: integer
                          since:
                            description: Since when the operator that wrote this looks after them, in RFC 3339.
                            type: string
                        required:
                        - partitions
                        - bytes
                        type: object
                      restarts:
                        description: Restarts that are to come, with their reasons.
                        items:
                          description: A restart that is to come.
                          properties:
                            pod:
                              description: The pod.
                              type: string
                            reasons:
                              description: Why, most urgent first.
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
                          Partitions that are unavailable while one of their brokers restarts, as in `moves.names`: they have no more replicas
                          than a write needs.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                      withoutRestart:
                        description: What changes without a restart, as far as it waits.
                        items:
                          type: string
                        type: array
                        x-kubernetes-list-type: atomic
                    required:
                    - hash
                    type: object
                  problems:
                    description: What would be in the way.
                    items:
                      type: string
                    type: array
                    x-kubernetes-list-type: atomic
                required:
                - of
                type: object
              upgradingTo:
                description: The operator's new image that the cluster has not served with yet. Clusters that follow it get it one after the other.
                type: string
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .metadata.name
          message: 'use at most 40 lower-case letters, digits and ''-'', a letter first: Services are named after it'
          reason: FieldValueForbidden
          rule: self.metadata.name.matches('^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$')
        - fieldPath: .spec.pools
          message: 'the names of the cluster and of a pool have more than 51 characters together: shorten one'
          reason: FieldValueForbidden
          rule: self.spec.pools.all(pool, size(self.metadata.name) + size(pool.name) <= 51)
    served: true
    storage: true
    subresources:
      status: {}
