# Each way to choose a recovery point.
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: newest}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
  restore: {}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: named}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
  restore: {point: 20270131T120000Z-0123456789ab, takeOver: true, excludeTopics: [a]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: before}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
  restore: {point: 2027-01-31T12:00:00Z, topics: [shop.orders, _schemas]}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: pinned}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
  restore: {point: "pin:A_pin.with-63-characters-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", exact: true}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: bare-pin}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
  restore: {point: before-upgrade}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: fraction}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
  restore: {point: "2027-01-31T12:00:00.123Z"}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: until}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
  restore: {point: latest, until: "2027-01-31T12:00:00.123456789Z"}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata: {name: conditional}
spec:
  pools:
  - {name: nodes, roles: [broker, controller], replicas: 1, storage: {size: 10Gi}}
  listeners:
  - {name: internal, port: 9092, type: internal}
  remoteStorage: {url: "s3://records/main", credentials: {secretName: keys}, backup: true}
  restore: {ifBackupExists: true, excludeTopics: [a]}
