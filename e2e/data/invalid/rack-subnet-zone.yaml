# refused: spec.rack.clientZones.subnets[0].zone: use a value of the label
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: demo}
spec:
  rack: {topologyKey: zone, clientZones: {subnets: [{cidr: 10.0.0.0/8, zone: "a;b"}]}}
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
