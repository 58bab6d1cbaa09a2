"""librdkafka clients for the stage `full-disks`.

full_disks.py BOOTSTRAP fill TOPIC        writes until the brokers refuse even small records
full_disks.py BOOTSTRAP write TOPIC DIR   an idempotent producer that runs until DIR/stop exists, and keeps the number of
                                          acknowledged records in DIR/acknowledged; then checks the topic
"""
import collections
import logging
import os
import sys
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

bootstrap, command, topic = sys.argv[1:4]


def partitions_of(client):
    return sorted(client.list_topics(topic, timeout=60).topics[topic].partitions)


def fill():
    producer = Producer({"bootstrap.servers": bootstrap, "acks": 1, "message.timeout.ms": 3000})
    partitions = partitions_of(producer)
    for size, count in [(100_000, 60), (2000, 200)]:
        accepted = [None]
        while accepted:
            accepted = []
            for number in range(count):
                partition = partitions[number % len(partitions)]
                on_delivery = lambda error, _: error or accepted.append(None)
                producer.produce(topic, b"x" * size, partition=partition, on_delivery=on_delivery)
            producer.flush()


def write(directory):
    problems, acknowledged = [], []

    class Epochs(logging.Handler):
        def emit(self, record):
            if "epoch bump" in record.getMessage().lower() or "ERRSEQ" in record.getMessage():
                problems.append(record.getMessage())

    logger = logging.Logger("librdkafka", logging.DEBUG)
    logger.addHandler(Epochs())
    config = {
        "bootstrap.servers": bootstrap,
        "enable.idempotence": True,
        "message.timeout.ms": 0,
        "reconnect.backoff.max.ms": 1000,
        "debug": "eos",
    }
    producer = Producer(config, logger=logger)
    partitions = partitions_of(producer)
    sent = 0
    while not os.path.exists(f"{directory}/stop"):
        # Large and small batches alternate, and several are in flight.
        value = f"{sent} ".encode().ljust(20 if sent % 5 else 2000, b"x")
        on_delivery = lambda error, _: problems.append(str(error)) if error else acknowledged.append(None)
        producer.produce(topic, value, partition=partitions[sent % len(partitions)], on_delivery=on_delivery)
        sent += 1
        time.sleep(0.005)
        producer.poll(0)
        if sent % 20 == 0:
            with open(f"{directory}/next", "w") as file:
                file.write(f"{len(acknowledged)} {sent}")
            os.replace(f"{directory}/next", f"{directory}/acknowledged")
    assert producer.flush(120) == 0, "records are still unacknowledged"

    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "check", "enable.partition.eof": True,
                         "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in partitions])
    numbers, unread = collections.defaultdict(list), set(partitions)
    while unread:
        message = consumer.poll(60)
        assert message is not None, f"partitions {unread} cannot be read"
        if not message.error():
            numbers[message.partition()].append(int(message.value().split()[0]))
        elif message.error().code() == KafkaError._PARTITION_EOF:
            unread.discard(message.partition())
    for partition in partitions:
        found, expected = numbers[partition], list(range(partition, sent, len(partitions)))
        if found != expected:
            problems.append(f"partition {partition} has {len(found)} records, {len(set(found))} of them distinct, "
                            f"instead of {len(expected)} in order")
    assert not problems, "\n".join(problems[:5] + problems[-6:])
    print(f"{sent} records, each once and in order")


fill() if command == "fill" else write(sys.argv[4])
