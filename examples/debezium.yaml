# Every change of PostgreSQL's table public.orders goes through Debezium into the topic shop.public.orders.
#
# Prepare the database, which needs wal_level=logical:
#   CREATE ROLE debezium LOGIN REPLICATION PASSWORD 'change-me';
#   GRANT SELECT ON orders TO debezium;
#   CREATE PUBLICATION debezium FOR TABLE orders;
# Set the password and database.hostname below. Then, on Kubernetes with the operator installed:
#   kubectl apply -f debezium.yaml
#   kubectl wait --for=condition=Ready --timeout=10m kafkaconnectors.ottla.dev/orders
apiVersion: ottla.dev/v1alpha1
kind: KafkaCluster
metadata:
  name: shop
spec:
  pools:
  - name: nodes
    roles: [broker, controller]
    replicas: 3
    storage: {size: 10Gi}
  listeners:
  - {name: scram, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
  authorization: {type: simple}
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaTopic
metadata:
  name: shop.public.orders            # Debezium's name for it: topic.prefix, schema, table
spec:
  cluster: shop
  partitions: 3
  config:
    cleanup.policy: compact           # keeps the latest change of every row
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata:
  name: debezium
spec:
  cluster: shop
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - resource: {type: group, name: connect.cdc}                        # the workers' group
      operations: [Read]
    - resource: {type: topic, name: connect.cdc., patternType: prefix}  # their configs, offsets and states
      operations: [Create, Read, Write]
    - resource: {type: topic, name: shop.public.orders}                 # what the connector writes
      operations: [Write]
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaUser
metadata:
  name: reader                        # an application that follows the changes
spec:
  cluster: shop
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
    - resource: {type: topic, name: shop.public.orders}
      operations: [Read]
    - resource: {type: group, name: reader}
      operations: [Read]
---
apiVersion: v1
kind: Secret                          # keep the real one out of Git
metadata:
  name: shop-db
stringData:
  password: change-me
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnect
metadata:
  name: cdc
spec:
  cluster: shop
  user: debezium
  replicas: 2
  groupId: connect.cdc
  plugins:                            # each worker downloads them when its pod starts
  - name: debezium-postgres
    url: https://repo.maven.apache.org/maven2/io/debezium/debezium-connector-postgres/3.7.1.Final/debezium-connector-postgres-3.7.1.Final-plugin.tar.gz
    sha256: 0b2ec2bb5b84dacf4501773aca754bba05c299ca2ae278985f1af260460af955
  secrets: [shop-db]                  # a change of it restarts the workers, one at a time
  config:
    key.converter.schemas.enable: false       # plain JSON, without a schema in every record
    value.converter.schemas.enable: false
  resources:
    requests: {cpu: 100m, memory: 1Gi}
    limits: {memory: 1Gi}             # the heap follows it
---
apiVersion: ottla.dev/v1alpha1
kind: KafkaConnector
metadata:
  name: orders
spec:
  connect: cdc
  class: io.debezium.connector.postgresql.PostgresConnector
  config:
    database.hostname: postgres
    database.port: 5432
    database.dbname: shop
    database.user: debezium
    database.password: ${secret:/secrets/shop-db:password}
    plugin.name: pgoutput
    publication.name: debezium
    publication.autocreate.mode: disabled
    slot.name: orders                 # PostgreSQL keeps its WAL for this slot: drop it when you delete the connector
    table.include.list: public.orders
    topic.prefix: shop
