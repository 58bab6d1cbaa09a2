version: librdkafka 2.12.1, from the crate rdkafka-sys 4.10.0
about: >-
  Its smoke set of broker tests, with their subtests. The set also names 0087, which this release does not have.
tests: ["0000", "0001", "0004", "0012", "0017", "0022", "0030", "0039", "0049"]
