about: >-
  All its integration tests (`test/integration`). Those over SASL and TLS get the broker's listeners through
  `external_listeners.py`. This client has only the classic group protocol.
clusters:
  - concurrency: 1
    runs:
      - name: plaintext
        tests:
          - test/integration/test_admin_integration.py
          - test/integration/test_consumer_integration.py
          - test/integration/test_producer_integration.py
      - name: secured
        options:
          arguments: [-p, external_listeners]
          env:
            PYTHONPATH: "{suite}"
            SASL_BOOTSTRAP: "{sasl_bootstrap}"
            TLS_BOOTSTRAP: "{tls_bootstrap}"
            TLS_DIRECTORY: "{secrets}"
        tests:
          - test/integration/test_sasl_integration.py
          - test/integration/test_ssl_integration.py
exclusions:
  - test: test/integration/test_consumer_integration.py::test_kafka_consumer_offsets_for_time_old
    reason: it skips itself on every broker since Apache Kafka 0.10.1
