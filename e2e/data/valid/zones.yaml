apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: zones}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  rack:
    topologyKey: topology.kubernetes.io/zone
    clientZones:
      subnets:
      - {cidr: 10.8.0.0/20, zone: eu-west-1a}
      - {cidr: "2001:db8::/64", zone: eu-west-1b}
  remoteStorage: {url: "s3://records", credentials: {secretName: keys}}
  bucketTransport: {url: "s3://packs/zones"}
  config: {ottla.transport: bucket, ottla.transport.window.ms: 100}
