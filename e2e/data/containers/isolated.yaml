# Three controllers and three brokers.
x-controller: &controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: &voters 11@controller-1:9093,12@controller-2:9093,13@controller-3:9093
  KAFKA_LISTENERS: CONTROLLER://:9093
  KAFKA_PROCESS_ROLES: controller
x-broker: &broker
  KAFKA_CONTROLLER_QUORUM_VOTERS: *voters
  KAFKA_LISTENERS: PLAINTEXT://:9094,PLAINTEXT_HOST://:9092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_PROCESS_ROLES: broker
services:
  controller-1:
    extends: {file: common.yaml, service: node}
    environment: {<<: *controller, KAFKA_NODE_ID: 11}
  kafka-1:
    extends: {file: common.yaml, service: node}
    ports: ["127.0.0.1:9092:9092"]
    environment:
      <<: *broker
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-1:9094,PLAINTEXT_HOST://localhost:9092
      KAFKA_NODE_ID: 1
  controller-2:
    extends: {file: common.yaml, service: node}
    environment: {<<: *controller, KAFKA_NODE_ID: 12}
  kafka-2:
    extends: {file: common.yaml, service: node}
    ports: ["127.0.0.1:9192:9092"]
    environment:
      <<: *broker
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-2:9094,PLAINTEXT_HOST://localhost:9192
      KAFKA_NODE_ID: 2
  controller-3:
    extends: {file: common.yaml, service: node}
    environment: {<<: *controller, KAFKA_NODE_ID: 13}
  kafka-3:
    extends: {file: common.yaml, service: node}
    ports: ["127.0.0.1:9292:9092"]
    environment:
      <<: *broker
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-3:9094,PLAINTEXT_HOST://localhost:9292
      KAFKA_NODE_ID: 3
