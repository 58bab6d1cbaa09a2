# Three combined nodes with mutual TLS. The stage writes the JKS stores to $SECRETS.
x-node: &node
  extends: {file: common.yaml, service: node}
  volumes: ["${SECRETS}:/etc/kafka/secrets:ro"]
x-environment: &environment
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_INTER_BROKER_LISTENER_NAME: SSL-INTERNAL
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: SSL:SSL,SSL-INTERNAL:SSL,CONTROLLER:PLAINTEXT
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_SECURITY_PROTOCOL: SSL
  KAFKA_SSL_CLIENT_AUTH: required
  KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: ""
  KAFKA_SSL_KEYSTORE_CREDENTIALS: password
  KAFKA_SSL_KEYSTORE_FILENAME: keystore.jks
  KAFKA_SSL_KEY_CREDENTIALS: password
  KAFKA_SSL_TRUSTSTORE_CREDENTIALS: password
  KAFKA_SSL_TRUSTSTORE_FILENAME: truststore.jks
services:
  kafka-1:
    <<: *node
    ports: ["127.0.0.1:9092:9092"]
    environment:
      <<: *environment
      KAFKA_ADVERTISED_LISTENERS: SSL://localhost:9092,SSL-INTERNAL://kafka-1:9094
      KAFKA_LISTENERS: SSL://:9092,SSL-INTERNAL://:9094,CONTROLLER://kafka-1:9093
      KAFKA_NODE_ID: 1
  kafka-2:
    <<: *node
    ports: ["127.0.0.1:9192:9092"]
    environment:
      <<: *environment
      KAFKA_ADVERTISED_LISTENERS: SSL://localhost:9192,SSL-INTERNAL://kafka-2:9094
      KAFKA_LISTENERS: SSL://:9092,SSL-INTERNAL://:9094,CONTROLLER://kafka-2:9093
      KAFKA_NODE_ID: 2
  kafka-3:
    <<: *node
    ports: ["127.0.0.1:9292:9092"]
    environment:
      <<: *environment
      KAFKA_ADVERTISED_LISTENERS: SSL://localhost:9292,SSL-INTERNAL://kafka-3:9094
      KAFKA_LISTENERS: SSL://:9092,SSL-INTERNAL://:9094,CONTROLLER://kafka-3:9093
      KAFKA_NODE_ID: 3
