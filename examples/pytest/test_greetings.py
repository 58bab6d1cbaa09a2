from contextlib import closing

from confluent_kafka import Consumer, Producer
from ottla import Cluster


def test_round_trip(ottla: Cluster) -> None:
    config = {"bootstrap.servers": ottla.bootstrap_servers}
    producer = Producer(config)
    producer.produce("greetings", b"hello")
    assert producer.flush(60) == 0

    group = {"group.id": "readers", "auto.offset.reset": "earliest"}
    with closing(Consumer(config | group)) as consumer:
        consumer.subscribe(["greetings"])
        record = consumer.poll(60)
        assert record is not None
        assert record.value() == b"hello"
