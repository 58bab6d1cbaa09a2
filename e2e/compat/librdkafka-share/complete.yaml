about: All tests of its share consumer that use a broker, with their subtests.
# The timeouts are generous, because many tests run at once.
settings: |
  broker.session.timeout.ms=30000
  broker.heartbeat.interval.ms=2000
  controller.quorum.fetch.timeout.ms=20000
  controller.quorum.election.timeout.ms=5000
clusters:
  - concurrency: 14
    runs:
      - name: share
        options: {arguments: [-L], env: {CI: "true"}}
        tests: ["0170", "0171", "0172", "0173", "0174", "0175", "0176", "0177", "0178", "0179", "0180", "0181", "0184", "0185"]
exclusions:
  - test: 0190_share_consumer_telemetry
    reason: librdkafka runs it only by hand; it needs a metrics plugin in the broker
