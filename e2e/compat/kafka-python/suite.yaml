version: kafka-python 3.0.12
about: Its integration tests that take a running broker (`test/integration`; those over TLS and SASL start a broker of their own).
tests:
  - test/integration/test_admin_integration.py
  - test/integration/test_consumer_integration.py
  - test/integration/test_producer_integration.py
exclusions:
  - test: test/integration/test_admin_integration.py::test_create_describe_delete_acls
    reason: the suite's broker has no authorizer; Apache Kafka without one fails it too
  - test: test/integration/test_consumer_integration.py::test_kafka_consumer_offsets_for_time_old
    reason: it skips itself on every broker since 0.10.1
  - test: test/integration/test_producer_integration.py::test_transactional_producer_messages
    reason: transactions are not built yet
  - test: test/integration/test_producer_integration.py::test_transactional_producer_offsets
    reason: transactions are not built yet
