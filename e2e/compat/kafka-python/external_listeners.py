"""A pytest plugin that gives the TLS and SASL tests the listeners of a running broker.

Unchanged, these tests start Apache Kafka themselves, and those of SASL skip themselves if a broker is already there.
"""

import os

import pytest
from kafka import KafkaAdminClient
from test.integration.fixtures import KafkaFixture, client_params


def listener(variable, **parameters):
    host, port = os.environ[variable].split(":")
    return KafkaFixture(host, int(port), 0, external=True, partitions=4, **parameters)


def topic_names(broker):
    """Replaces a call of kafka-topics.sh."""
    with KafkaAdminClient(**client_params(broker, "topics")) as admin:
        return admin.list_topics()


def tls_instance(*_arguments, **_parameters):
    broker = listener("TLS_BOOTSTRAP", transport="SSL")
    broker.ssl_dir = os.environ["TLS_DIRECTORY"]
    return broker


@pytest.hookimpl(tryfirst=True)
def pytest_fixture_setup(fixturedef, request):
    if fixturedef.argname == "kafka_broker_factory":
        fixturedef.func = lambda: lambda **parameters: listener("SASL_BOOTSTRAP", **parameters)


def pytest_configure():
    # The SASL tests skip themselves if this is set.
    del os.environ["KAFKA_URI"]
    KafkaFixture.get_topic_names = topic_names
    KafkaFixture.instance = tls_instance
