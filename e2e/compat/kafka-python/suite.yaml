version: kafka-python 3.0.13
about: Its integration tests (`test/integration`) over a plaintext listener.
tests:
  - test/integration/test_admin_integration.py
  - test/integration/test_consumer_integration.py
  - test/integration/test_producer_integration.py
exclusions:
  - test: test/integration/test_consumer_integration.py::test_kafka_consumer_offsets_for_time_old
    reason: it skips itself on every broker since Apache Kafka 0.10.1
