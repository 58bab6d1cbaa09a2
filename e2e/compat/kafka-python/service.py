"""Stands in for a module that kafka-python's source distribution leaves out of its test tree.

Its tests run against a broker that is already there, so nothing is ever started from here.
"""

from kafka import KafkaConsumer

# kafka-python 3.0.12 does not fetch metadata for a subscription made during its first metadata request until the next
# refresh. By default that is after five minutes, longer than any test waits.
KafkaConsumer.DEFAULT_CONFIG["metadata_max_age_ms"] = 1000


class ExternalService:
    """A broker that runs outside the tests."""

    def __init__(self, host, port):
        self.host = host
        self.port = port

    def dump_logs(self):
        """The harness has the broker's log."""


class SpawnedService:
    """A broker that the tests would start, which is not supported."""

    def __init__(self, *args, **kwargs):
        raise RuntimeError("these tests run against a broker that is already there")
