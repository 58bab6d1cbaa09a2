# refused: spec.rack.clientZones.subnets[0].cidr: use an address and a prefix length
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  rack: {topologyKey: zone, clientZones: {subnets: [{cidr: 010.0.0.0/8, zone: a}]}}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
