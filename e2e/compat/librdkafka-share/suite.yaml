version: librdkafka 2.16.0, from the crate rdkafka-sys 4.11.1
about: Two tests of its share consumer, with their subtests.
tests: ["0175", "0181"]
