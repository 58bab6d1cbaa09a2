apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: smallest}
spec:
  source: {cluster: main}
  target: {cluster: standby}
  mode: OffsetPreserving
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaMirrorLink
metadata: {name: everything}
spec:
  source:
    bootstrapServers: "kafka-0.example.com:9093, [2001:db8::1]:9093"
    tls: {ca: {name: old, key: ca.crt}}
    authentication: {type: scram-sha-512, username: mirror, password: {name: old, key: password}}
  target:
    bootstrapServers: kafka.example.org:9093
    tls: {}
    authentication: {type: tls, certificate: {name: new, key: tls.crt}, key: {name: new, key: tls.key}}
  mode: MirrorMaker2
  state: Paused
  topics: {include: ['shop\..*'], exclude: ['.*\.tmp'], startFrom: Latest, overrides: [{name: shop.orders, state: Mirroring}, {name: shop.carts, onGap: Stop}]}
  groups: {include: [shop-.*], exclude: [], intervalSeconds: 30}
  configs: {exclude: [retention.bytes], set: {retention.ms: 604800000}}
  acls: {sync: true}
  onGap: Skip
  mirrorMaker2:
    sourceAlias: old
    targetAlias: new
    naming: Identity
    separator: _
    offsetSyncs: Source
    heartbeats: false
    exactlyOnce: true
    takeOver: {offsetsTopic: connect-offsets, connector: old->new.MirrorSourceConnector}
  workers: {replicas: 3, maxBytesPerSecond: 50Mi, resources: {limits: {memory: 256Mi}}}
