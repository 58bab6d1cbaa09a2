"""Run with: pip install -r requirements.txt && pytest"""

from contextlib import closing

from confluent_kafka import Consumer, Producer
from testcontainers.community.kafka import KafkaContainer


def test_round_trip() -> None:
    with KafkaContainer("ottla-kafka:0.6.0") as kafka:
        round_trip(kafka.get_bootstrap_server())


def test_with_kraft() -> None:
    # The module takes the tag for Confluent's version, so first run:
    #   docker tag ottla-kafka:0.6.0 ottla-confluent:8.0.0
    with KafkaContainer("ottla-confluent:8.0.0").with_kraft() as kafka:
        round_trip(kafka.get_bootstrap_server())


def round_trip(bootstrap: str) -> None:
    config = {"bootstrap.servers": bootstrap}
    producer = Producer(config)
    producer.produce("greetings", b"hello")
    assert producer.flush(60) == 0

    group = {"group.id": "readers", "auto.offset.reset": "earliest"}
    with closing(Consumer(config | group)) as consumer:
        consumer.subscribe(["greetings"])
        record = consumer.poll(60)
        assert record is not None
        assert record.value() == b"hello"
