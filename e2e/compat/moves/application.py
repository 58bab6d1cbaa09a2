"""The applications of librdkafka and kafka-python; see README.md."""

import logging
import os
import sys
import time

import confluent_kafka
import kafka
from kafka.errors import KafkaError

PAUSE_S = 0.2


def report(kind: str, value: object) -> None:
    """Prints with one write, so that no log line of the library splits it."""
    os.write(sys.stdout.fileno(), f"{kind} {value}\n".encode())


def produce_librdkafka(bootstrap: str, topic: str) -> None:
    def delivered(error: confluent_kafka.KafkaError | None, message: confluent_kafka.Message) -> None:
        if error:
            report("error", error)
        else:
            report("record", int(message.value()))

    producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap})
    while True:
        try:
            producer.produce(topic, str(time.time_ns()), on_delivery=delivered)
            producer.flush()
        except confluent_kafka.KafkaException as error:
            report("error", error)
        time.sleep(PAUSE_S)


def consume_librdkafka(bootstrap: str, group: str) -> None:
    consumer = confluent_kafka.Consumer({"bootstrap.servers": bootstrap, "group.id": group})
    consumer.subscribe(["orders"])
    while True:
        message = consumer.poll()
        if message.error():
            report("error", message.error())
        else:
            report("record", message.offset())


def produce_kafka_python(bootstrap: str, topic: str) -> None:
    producer = kafka.KafkaProducer(bootstrap_servers=bootstrap)
    while True:
        value = str(time.time_ns())
        try:
            producer.send(topic, value.encode()).get()
            report("record", value)
        except KafkaError as error:
            report("error", error)
        time.sleep(PAUSE_S)


def consume_kafka_python(bootstrap: str, group: str) -> None:
    consumer = kafka.KafkaConsumer("orders", bootstrap_servers=bootstrap, group_id=group)
    while True:
        try:
            for record in consumer:
                report("record", record.offset)
        except KafkaError as error:
            report("error", error)
            time.sleep(PAUSE_S)


def read_librdkafka(bootstrap: str, group: str, topic: str) -> None:
    consumer = confluent_kafka.Consumer({"bootstrap.servers": bootstrap, "group.id": group, "enable.auto.commit": False})
    consumer.assign([confluent_kafka.TopicPartition(topic, 0, confluent_kafka.OFFSET_BEGINNING)])
    while True:
        message = consumer.poll()
        if message.error():
            raise confluent_kafka.KafkaException(message.error())
        report("record", message.offset())


def read_kafka_python(bootstrap: str, name: str, topic: str) -> None:
    consumer = kafka.KafkaConsumer(
        topic, bootstrap_servers=bootstrap, client_id=name, auto_offset_reset="earliest", isolation_level="read_committed"
    )
    for record in consumer:
        report("record", record.offset)


APPLICATIONS = {
    ("produce", "librdkafka"): produce_librdkafka,
    ("consume", "librdkafka"): consume_librdkafka,
    ("read", "librdkafka"): read_librdkafka,
    ("produce", "kafka-python"): produce_kafka_python,
    ("consume", "kafka-python"): consume_kafka_python,
    ("read", "kafka-python"): read_kafka_python,
}

if __name__ == "__main__":
    logging.basicConfig(level=logging.WARNING)
    role, address, name, *more = sys.argv[1:]
    APPLICATIONS[role, name](address, name, *more)
